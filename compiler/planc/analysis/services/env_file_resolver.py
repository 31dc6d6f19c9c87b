"""Semantic analysis of `env from`. The model holds only paths, because values may be secret."""

import os

from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.services.node_file_resolver import built_source, find_source
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
lazy from planc_formats.env_files import BadEnvFile, assignments, read_text


def env_files(
    resolver: ExpressionResolver, body: SettingsBlock, *, is_built: bool
) -> tuple[str, ...]:
    """Return the paths of a service's env files from the project root. Its build may make them."""
    found = (_path(resolver, line.arguments[0], is_built) for line in body.settings("env_from"))
    return tuple(filter(None, found))


def _path(resolver: ExpressionResolver, node: n.Expr, is_built: bool) -> str | None:
    known = resolver.problems.total
    text = resolver.plain(node, "the path")
    if resolver.problems.total > known:
        return None
    if resolver.modules is None or node.span.path not in resolver.modules.project.files:
        return text
    root = resolver.modules.project.root
    path = built_source(resolver, node, text, is_built=is_built)
    if path is None or os.path.isdir(root / path):
        path = find_source(resolver, text, node.span)
    if path is not None and os.path.isfile(root / path):
        try:
            assignments(read_text(root / path))
        except BadEnvFile as error:
            message = error.about(path)
            resolver.problems.report("compose-env-file", node.span, message, help=error.help)
    return path
