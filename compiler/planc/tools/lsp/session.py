"""State of an editor session: its projects, open files and published diagnostics."""

import asyncio
import logging
import os
from collections.abc import Callable
from urllib.parse import unquote, urlsplit

from lsprotocol import types as lsp
from pygls.uris import from_fs_path, to_fs_path

from planc.config import MARKERS, find_root
from planc.diagnostics import Diagnostic
from planc.tools.lsp.buffers import Buffer
from planc.tools.lsp.diagnostic_conversion import diagnostic
from planc.tools.lsp.diagnostics_client import CheckFailed, DiagnosticsClient
from planc.tools.lsp.diagnostics_process import CheckRequest, CheckResult
from planc.tools.lsp.positions import Encoding, PositionMap
from planc.tools.lsp.project_index import Project
from planc_host import bundled_libraries

Publish = Callable[[lsp.PublishDiagnosticsParams], None]
DELAY = 0.15
"""The debounce delay in seconds between the last edit and a check."""
log = logging.getLogger("planc.tools.lsp")


class EditorSession:
    """Tracks files by URI. `publish` sends diagnostics to the editor."""

    def __init__(self, publish: Publish) -> None:
        self.publish = publish
        self.encoding = Encoding()
        self.buffers: dict[str, Buffer] = {}
        self.projects: dict[str, Project] = {}
        self.folder = os.getcwd()
        self.checks = DiagnosticsClient()
        self.waiting: dict[str, asyncio.TimerHandle] = {}
        self.running: set[asyncio.Task[None]] = set()
        self.found: dict[str, list[Diagnostic]] = {}
        """The diagnostics for the current text of each URI."""
        self.published: dict[str, set[str]] = {}
        """The paths that have published diagnostics, by project root."""

    # --- files ----------------------------------------------------------------------------------

    def locate(self, uri: str) -> tuple[Project, str]:
        """Return the project of a URI and the path within it. This succeeds for any URI."""
        file = to_fs_path(uri) if urlsplit(uri).scheme == "file" else None
        if not file:
            name = os.path.basename(unquote(urlsplit(uri).path)) or "untitled"
            file = os.path.join(self.folder, name)
        file = os.path.abspath(file.replace("\0", ""))
        root = self._root(file)
        if root not in self.projects:
            self.projects[root] = Project(root)
        return self.projects[root], os.path.relpath(file, root).replace(os.sep, "/")

    def _root(self, file: str) -> str:
        root = find_root(file)
        folder_prefix = os.path.join(self.folder, "")
        is_marked = any(os.path.exists(os.path.join(root, each)) for each in MARKERS)
        return self.folder if file.startswith(folder_prefix) and not is_marked else root

    def uri(self, project: Project, path: str) -> str:
        """Return a file's URI, in the editor's spelling if the file is open."""
        for uri, buffer in self.buffers.items():
            if buffer.project is project and buffer.path == path:
                return uri
        return from_fs_path(bundled_libraries.locate(project.root, path)) or ""

    def positions(self, project: Project, path: str) -> PositionMap:
        return PositionMap(project.document(path).source, self.encoding)

    # --- editor notifications ---

    def open(self, uri: str, text: str, version: int) -> None:
        project, path = self.locate(uri)
        self.buffers[uri] = Buffer(project, path, text, version, self.encoding)
        project.open(path, self.buffers[uri].text)
        self.check_soon(project)

    def change(
        self, uri: str, changes: list[lsp.TextDocumentContentChangeEvent], version: int
    ) -> None:
        buffer = self.buffers.get(uri)
        if buffer is None:
            log.warning("received a change for a file that is not open: %s", uri)
            return
        for each in changes:
            buffer.change(each)
        buffer.version = version
        buffer.project.open(buffer.path, buffer.text)
        self.found.pop(uri, None)
        self.check_soon(buffer.project)

    def close(self, uri: str) -> None:
        buffer = self.buffers.pop(uri, None)
        self.found.pop(uri, None)
        if buffer is not None:
            buffer.project.close(buffer.path)
            self.publish(lsp.PublishDiagnosticsParams(uri, []))
            self.check_soon(buffer.project)

    def files_changed(self) -> None:
        """Check all projects again after files changed on disk."""
        for project in self.projects.values():
            self.check_soon(project)

    # --- diagnostics ---

    def check_soon(self, project: Project) -> None:
        """Schedule a check of a project after the debounce delay."""
        if handle := self.waiting.pop(project.root, None):
            handle.cancel()
        loop = asyncio.get_running_loop()
        self.waiting[project.root] = loop.call_later(DELAY, self._check_now, project)

    def _check_now(self, project: Project) -> None:
        self.waiting.pop(project.root, None)
        task = asyncio.get_running_loop().create_task(self._check(project))
        self.running.add(task)
        task.add_done_callback(self.running.discard)

    async def _check(self, project: Project) -> None:
        buffers = [each for each in self.buffers.values() if each.project is project]
        versions = {each.path: each.version for each in buffers}
        texts = {each.path: each.text for each in buffers}
        try:
            found = await self.checks.check(CheckRequest(project.root, texts, tuple(texts)))
            self._publish_result(project, found, versions)
        except CheckFailed as failed:
            log.error("a check failed: %s", failed)
        except Exception:
            log.exception("a check failed")

    def _publish_result(
        self, project: Project, findings: CheckResult, versions: dict[str, int]
    ) -> None:
        """Publish diagnostics, except for files that were edited during the check."""
        open_now = {each.path: (uri, each) for uri, each in self.buffers.items()
                    if each.project is project}  # fmt: skip

        def positions(path: str) -> PositionMap:
            source = findings.sources.get(path) or project.document(path).source
            return PositionMap(source, self.encoding)

        published = self.published.setdefault(project.root, set())
        reported = {path for path, each in findings.found.items() if each or path in versions}
        for path in sorted(reported | published):
            uri, buffer = open_now.get(path, (self.uri(project, path), None))
            if buffer is not None and buffer.version != versions.get(path):
                continue
            file_diagnostics = findings.found.get(path, [])
            self.found[uri] = file_diagnostics
            lsp_diagnostics = [
                diagnostic(e, positions, lambda p: self.uri(project, p)) for e in file_diagnostics
            ]
            version = buffer.version if buffer else None
            self.publish(lsp.PublishDiagnosticsParams(uri, lsp_diagnostics, version))
        self.published[project.root] = {path for path in reported if findings.found.get(path)}

    def end(self) -> None:
        """Cancel all background work."""
        for handle in self.waiting.values():
            handle.cancel()
        for task in self.running:
            task.cancel()
        self.checks.end()
