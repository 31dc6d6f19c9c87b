"""Resolver for TLS settings: the certificate files of services and the `tls` line of clients."""

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import FileSymbols
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.tls_file_names import FILES


def tls_words(file: FileSymbols) -> dict[str, Local]:
    """Return the built-in name `tls`, unless the file declares that name itself."""
    if file.find("tls") is not None:
        return {}
    return {"tls": Local("word", "any", fields=tuple(FILES), what="TLS file")}


def has_tls(resolver: ExpressionResolver, port: n.Port, file: FileSymbols) -> bool:
    """Return whether a port uses TLS. Its condition may depend on the plan's configuration."""
    if port.when is None:
        return port.tls
    return bool(resolver.constant(port.when, Scope(file), "bool", "the condition of a port"))


def client_tls(body: SettingsBlock, scope: Scope) -> m.ClientTls | None:
    """Resolve the `tls` line of a client."""
    node = body.only(n.ClientTls, "tls")
    if node is None:
        return None
    name = body.resolver.text(node.name, scope, "the name in a certificate") if node.name else None
    certificate = node.certificate or ("mutual" if name else None)
    return m.ClientTls(span=node.span, version=node.version, name=name, shows=certificate)
