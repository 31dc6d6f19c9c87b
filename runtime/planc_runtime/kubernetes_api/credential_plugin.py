"""Runner of a kubeconfig's credential plug-in (`exec`), with the behaviour of kubectl.

kubernetes_asyncio has one too, but it hides the plug-in's prompts, resolves its path against the
working directory, and passes no cluster information. A plug-in's output is never quoted.
"""

import asyncio
import base64
import json
import os
import ssl
import subprocess
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.plugin_policy import require_permission

_GROUP = "client.authentication.k8s.io"
_VERSIONS = (f"{_GROUP}/v1", f"{_GROUP}/v1beta1")
_MODES = ("Never", "IfAvailable", "Always")
_CLUSTER_FIELDS = (
    "server",
    "tls-server-name",
    "insecure-skip-tls-verify",
    "proxy-url",
    "disable-compression",
)


def cluster_information(cluster: Mapping[str, Any], authority: str | None) -> dict[str, Any]:
    """Return what a plug-in learns about a cluster. `authority` is the file of its certificates."""
    found = {name: cluster[name] for name in _CLUSTER_FIELDS if cluster.get(name)}
    if authority:
        found["certificate-authority-data"] = base64.b64encode(
            Path(authority).read_bytes()
        ).decode()
    extensions = {each["name"]: each.get("extension") for each in cluster.get("extensions") or ()}
    return {**found, "config": extensions.get(f"{_GROUP}/exec")}


class CredentialPlugin:
    """It keeps a credential until that expires or the API server rejects it."""

    def __init__(
        self,
        settings: Mapping[str, Any],
        kubeconfig: str,
        cluster: Mapping[str, Any],
        tls: ssl.SSLContext,
    ) -> None:
        """`kubeconfig` is the file with the settings. A client certificate goes into `tls`."""
        self._settings = settings
        self._name = command = str(settings.get("command") or "")
        folder = Path(kubeconfig).absolute().parent
        self._program = os.path.normpath(folder / command) if os.sep in command else command
        self._cluster = cluster
        self._tls = tls
        self._running = asyncio.Lock()
        self._certificate: str | None = None
        self._header: str | None = None
        self._expiry = datetime.min.replace(tzinfo=UTC)

    async def authorization(self) -> str | None:
        """Return the header for a request, and run the plug-in if needed. Raises CannotRun."""
        async with self._running:
            if datetime.now(UTC) >= self._expiry:
                self._accept(await self._run())
            return self._header

    def certificate(self) -> str | None:
        return self._certificate

    def reject(self, header: str | None) -> bool:
        """Discard a credential, unless another request has replaced it. See `Credentials`."""
        if header == self._header:
            self._expiry = datetime.min.replace(tzinfo=UTC)
        return True

    def _error(self, problem: str, help: str = "") -> CannotRun:
        return CannotRun(
            f"the credential plug-in `{self._name}` {problem}",
            help=help or "check `exec` of the context's user in the kubeconfig",
        )

    def _is_interactive(self) -> bool:
        version = self._settings.get("apiVersion")
        if version not in _VERSIONS:
            raise self._error("has no supported `apiVersion`", f"write {' or '.join(_VERSIONS)}")
        mode = self._settings.get("interactiveMode") or "IfAvailable" * (version != _VERSIONS[0])
        if mode not in _MODES:
            raise self._error("needs an `interactiveMode`", f"write one of {', '.join(_MODES)}")
        if mode == "Always" and not os.isatty(0):
            raise self._error(
                "needs a terminal, because its `interactiveMode` is Always",
                "run planc in a terminal, or use other credentials",
            )
        return mode != "Never" and os.isatty(0)

    async def _run(self) -> bytes:
        require_permission(self._program)
        settings, interactive = self._settings, self._is_interactive()
        cluster = {"cluster": self._cluster} if settings.get("provideClusterInfo") else {}
        request = {
            "kind": "ExecCredential",
            "apiVersion": settings["apiVersion"],
            "spec": {**cluster, "interactive": interactive},
        }
        try:
            variables = {
                str(e["name"]): str(e.get("value") or "") for e in settings.get("env") or ()
            }
            # Its standard error is ours, because that is where it asks the user to sign in.
            process = await asyncio.create_subprocess_exec(
                self._program,
                *map(str, settings.get("args") or ()),
                env={**os.environ, **variables, "KUBERNETES_EXEC_INFO": json.dumps(request)},
                stdin=None if interactive else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
            )
        except OSError as error:
            hint = str(settings.get("installHint") or "").strip()
            raise self._error(f"cannot be executed: {error.strerror}", hint) from None
        except AttributeError, KeyError, TypeError, ValueError:
            raise self._error("has invalid `args` or `env`") from None
        try:
            output, _ = await process.communicate()
        finally:
            if process.returncode is None:
                with suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
        if process.returncode:
            raise self._error(
                f"ended with status {process.returncode}",
                "its own message is above, if it wrote one",
            )
        return output

    def _accept(self, output: bytes) -> None:
        version = self._settings["apiVersion"]
        try:
            credential = json.loads(output)
            if (credential["kind"], credential["apiVersion"]) != ("ExecCredential", version):
                raise ValueError
            status = credential["status"]
            token, expiry = status.get("token"), status.get("expirationTimestamp")
            pair = [status.get(name) for name in ("clientCertificateData", "clientKeyData")]
            if any(pair):
                with tempfile.NamedTemporaryFile("w", encoding="ascii") as file:
                    print(*pair, sep="\n", file=file, flush=True)
                    self._tls.load_cert_chain(file.name)
                self._certificate = pair[0]
            elif not token:
                raise ValueError
            until = datetime.fromisoformat(expiry).astimezone(UTC) if expiry else None
        except AttributeError, KeyError, TypeError, ValueError, ssl.SSLError:
            raise self._error(
                f"did not print an ExecCredential of {version} with a token, or with a "
                "certificate and its key"
            ) from None
        self._header = f"Bearer {str(token).strip()}" if token else None
        self._expiry = until or datetime.max.replace(tzinfo=UTC)
