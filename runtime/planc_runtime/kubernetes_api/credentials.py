"""The address and credentials of an API server, from a kubeconfig context or a service account."""

import logging
import os
import ssl
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

lazy from kubernetes_asyncio.client import Configuration
lazy from kubernetes_asyncio.config.kube_config import (
    ConfigNode,
    KubeConfigLoader,
    KubeConfigMerger,
)

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.credential_plugin import (
    CredentialPlugin,
    cluster_information,
)

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


async def _anonymous() -> str | None:
    return None


@dataclass(frozen=True)
class Credentials:
    server: str
    tls: ssl.SSLContext | None = None
    authorization: Callable[[], Awaitable[str | None]] = field(default=_anonymous, repr=False)
    """Returns the `Authorization` header. It is called per request, because tokens expire."""
    tls_server_name: str | None = None
    proxy: str | None = field(default=None, repr=False)
    impersonation: Sequence[tuple[str, str]] = ()
    """The headers with which the context acts as another, usually less privileged, user."""
    reject: Callable[[str | None], bool] = field(default=lambda _: False, repr=False)
    """Receives a header that the server has rejected, and returns whether a new one may help."""
    certificate: Callable[[], str | None] = field(default=lambda: None, repr=False)
    """Returns the client certificate that a plug-in has last put into `tls`."""


def service_account_credentials() -> Credentials:
    """Return the credentials of this pod, without the slow import of kubernetes_asyncio."""
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]

    async def authorization() -> str:
        return "Bearer " + (SERVICE_ACCOUNT / "token").read_text(encoding="ascii").strip()

    return Credentials(
        f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}",
        ssl.create_default_context(cafile=SERVICE_ACCOUNT / "ca.crt"),
        authorization,
    )


async def context_credentials(context: str) -> Credentials:
    """Return the credentials of a named context. The current context is never used."""
    # The library's messages quote whole kubeconfig entries, so neither its log nor the text of
    # its exceptions is shown.
    logging.getLogger("kubernetes_asyncio").setLevel(logging.CRITICAL)
    paths = os.environ.get("KUBECONFIG") or "~/.kube/config"
    try:
        files = KubeConfigMerger(paths)
        names = [each["name"] for each in files.config.value["contexts"]] if files.config else []
    except Exception as error:
        raise CannotRun(
            f"cannot read the kubeconfig {paths} ({type(error).__name__})",
            help="`kubectl config get-contexts` shows what is wrong with it",
        ) from None
    if context not in names:
        raise CannotRun(
            f"the kubeconfig {paths} has no context {context!r}",
            help=f"its contexts are {', '.join(names)}" if names else "set KUBECONFIG to its path",
        )

    def unusable(error: Exception) -> CannotRun:
        return CannotRun(
            f"cannot load the credentials of context {context!r} ({type(error).__name__})",
            help=f"`kubectl --context {context} version` shows what is wrong with them",
        )

    loaded = Configuration()
    try:
        loader = KubeConfigLoader(
            files.config, context, config_base_path=None, config_persister=files.save_changes
        )
        user, plugin = loader._user or ConfigNode("user", {}), None
        # The library must not see the plug-in, and must not save the kubeconfig without it.
        own = {name: value for name, value in user.value.items() if name != "exec"}
        loader._user = ConfigNode(user.name, own, user.path)
        await loader.load_and_set(loaded)
        impersonation = tuple(_impersonation(own))
        tls = ssl.create_default_context(cafile=loaded.ssl_ca_cert)
        # As in kubectl, a credential that the kubeconfig itself has takes precedence.
        if user.value.get("exec") and not (loaded.api_key or loaded.cert_file):
            cluster = cluster_information(getattr(loader._cluster, "value", {}), loaded.ssl_ca_cert)
            plugin = CredentialPlugin(user.value["exec"], str(user.path), cluster, tls)
        if loaded.cert_file:
            tls.load_cert_chain(loaded.cert_file, loaded.key_file)
    except Exception as error:
        raise unusable(error) from None
    # Python rejects the certificate authorities of many clusters, which kubectl accepts.
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if not loaded.verify_ssl:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE

    async def authorization() -> str | None:
        if loader.provider:
            try:
                await loader.load_and_set(loaded)
            except Exception as error:
                raise unusable(error) from None
        token = loaded.api_key.get("BearerToken")
        return str(token).strip() if token else None

    found = Credentials(
        str(loaded.host), tls, authorization, loaded.tls_server_name, loaded.proxy, impersonation
    )
    if plugin is None:
        return found
    await plugin.authorization()
    return replace(
        found,
        authorization=plugin.authorization,
        reject=plugin.reject,
        certificate=plugin.certificate,
    )


def _impersonation(user: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the headers for the `as` settings of a user, which kubernetes_asyncio ignores."""
    for setting, header in (("as", "User"), ("as-uid", "Uid")):
        if user.get(setting):
            yield f"Impersonate-{header}", str(user[setting])
    yield from (("Impersonate-Group", str(group)) for group in user.get("as-groups") or ())
    for key, values in (user.get("as-user-extra") or {}).items():
        yield from ((f"Impersonate-Extra-{quote(key, safe='')}", str(each)) for each in values)
