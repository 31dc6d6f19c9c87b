"""Loader that combines Compose files into one document: override files, `extends` and `include`."""

import json
import os
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from planc_formats.compose import values
from planc_formats.compose.env_file import BadEnvFile, parse_env_file, parse_raw_env_file
from planc_formats.compose.interpolation import Interpolator, Lookup
from planc_formats.compose.long_form import REMOTE, LongForm, as_list
from planc_formats.compose.merging import merge, settle
from planc_formats.compose.problems import ComposeError, Location, Problem
from planc_formats.compose.yaml_tree import MAX_NODES, Node, parse
from planc_host.system_calls.paths import relative_path
from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text

MAX_BYTES = 2 * 2**20
MAX_FILES = 200
MAX_CHAIN = 30
SECTIONS = ("services", "volumes", "networks", "secrets", "configs")

Read = Callable[[str], bytes | None]
"""Returns the content of the file at an absolute path, or None. It may raise PermissionError."""


@dataclass(frozen=True, slots=True)
class Origin:
    """The directory and the variables of the project that defines a service or a secret."""

    folder: str
    variables: Mapping[str, str]


@dataclass(slots=True)
class _File:
    document: Node
    """In the long syntax, with its tags."""
    written: Node
    """Before it was expanded."""
    extended: dict[str, tuple[Node, list[Node]]] = field(default_factory=dict)
    """Each service after `extends`, and the definitions that it was made of."""


class Documents:
    """The files of one stack. With `provisional`, more variables may be set when it runs."""

    def __init__(self, read: Read, root: str, home: str, *, provisional: bool) -> None:
        self.read = read
        self.root = root
        self.home = home
        self.provisional = provisional
        self.problems: list[Problem] = []
        self.texts: dict[str, str] = {}
        """The Compose files that were read."""
        self.env_files: dict[str, dict[str, str]] = {}
        """The env files that were looked for, with their variables."""
        self.project_env_files: list[str] = []
        self.origins: dict[tuple[str, str], Origin] = {}
        self.spellings: dict[tuple[str, str], list[Node]] = {}
        """The definitions of each entry of each section, as they are written."""
        self.unset: dict[str, Location] = {}
        self.used: dict[str, str] = {}
        """The variables that were interpolated."""
        self._loaded: dict[tuple[str, str, int], list[_File]] = {}
        self._including: list[str] = []
        self._loads = self._size = 0

    def report(self, error: ComposeError) -> None:
        if not error.provisional:
            self.problems.append(error.problem)

    def shown(self, path: str) -> str:
        return relative_path(path, self.root)

    # --- files ------------------------------------------------------------------------------------

    def text(self, path: str, user: Node | None) -> str | None:
        """Return the text of a file, or None if it is missing. `user` is the reference to it."""
        location = user.location if user else None
        name = user.quoted() if user else f"`{self.shown(path)}`"
        try:
            data = self.read(path)
        except PermissionError as error:
            help = "copy the file into the project, or move planc.yaml to a directory above it"
            problem = Problem("compose-file", location, f"{name} {error}", help)
            raise ComposeError(problem) from None
        if data is None:
            return None
        if len(data) > MAX_BYTES:
            message = f"{name} is larger than {MAX_BYTES // 2**20} MiB"
            raise ComposeError(Problem("compose-limit", location, message, "split the file"))
        try:
            return decode_text(data)
        except NotText as error:
            message = f"line {error.line} of {name} {error}"
            raise ComposeError(Problem("compose-file", location, message, SAVE_AS_UTF8)) from None

    def variables(
        self,
        path: str,
        user: Node | None,
        lookup: Lookup,
        earlier: dict[str, str],
        raw: bool = False,
    ) -> dict[str, str] | None:
        """Return the variables of an env file, or None if it is missing."""
        known = self.env_files.setdefault(path, {})
        try:
            text = self.text(path, user)
        except ComposeError:
            if self.provisional and not path.startswith(os.path.join(self.root, "")):
                return {}  # The compiler needs none of its values, and the run can read it.
            raise
        if text is None:
            return None
        try:
            found = (
                parse_raw_env_file(text, lookup)
                if raw
                else parse_env_file(text, lookup, earlier, provisional=self.provisional)
            )
        except BadEnvFile as error:
            name = user.quoted() if user else f"`{self.shown(path)}`"
            raise ComposeError(
                Problem(
                    "compose-env-file",
                    user.location if user else None,
                    f"line {error.line} of {name}: {error}",
                    "write one `NAME=value` per line, and put a value with `$` in single quotes",
                )
            ) from None
        known |= found
        return found

    def origin(
        self, folder: str, outer: Mapping[str, str], env_files: Sequence[Node] = ()
    ) -> Origin:
        """Return a project's origin. The variables of `outer` take precedence over its files."""
        found: dict[str, str] = {}
        default = os.path.join(folder, ".env")
        self.project_env_files += [node.value for node in env_files] or [default]
        for node in env_files:
            variables = self.variables(node.value, node, outer.get, found)
            if variables is None and not self.provisional:
                raise missing_file(node)
            found |= variables or {}
        if not env_files:
            found = self.variables(default, None, outer.get, {}) or {}
        return Origin(folder, {**found, **outer})

    def parsed(self, path: str, user: Node | None) -> list[Node]:
        self._loads += 1
        if self._loads > MAX_FILES or self._size > 5 * MAX_NODES:
            message = f"the stack loads more than {MAX_FILES} files or {5 * MAX_NODES:,} values"
            location = user.location if user else None
            raise ComposeError(Problem("compose-limit", location, message, "include fewer files"))
        text = self.text(path, user)
        if text is None:
            if user is not None:
                raise missing_file(user)
            message = f"there is no file `{self.shown(path)}`"
            raise ComposeError(Problem("compose-file", None, message, "restore the file"))
        self.texts[path] = text
        return [each for each in parse(text, path) if each.value is not None]

    def file(self, path: str, user: Node | None, folder: str, origin: Origin) -> list[_File]:
        """Return the documents of a file, with paths relative to `folder`."""
        key = (path, folder, id(origin))
        if key not in self._loaded:
            self._loaded[key] = [
                self._expand(each, folder, origin) for each in self.parsed(path, user)
            ]
        return self._loaded[key]

    def _expand(self, raw: Node, folder: str, origin: Origin) -> _File:
        def lookup(name: str) -> str | None:
            if name in origin.variables:
                self.used[name] = origin.variables[name]
            return origin.variables.get(name)

        def on_unset(name: str, node: Node) -> None:
            self.unset.setdefault(name, node.location)

        if not isinstance(raw.value, dict):
            raise raw.error("this is not a Compose file", "start the file with `services:`")
        self._size += _size(raw)
        written = Interpolator(lookup, self.provisional).tree(raw, on_unset)
        form = LongForm(folder, self.home, self.report)
        document = dict(written.value)
        rules = {"services": form.service, "secrets": form.resource, "configs": form.resource}
        for section in SECTIONS:
            if section in document and document[section].tag != "!reset":
                rule = rules.get(section, lambda node: replace(node, value=values.mapping(node)))
                entries = {name: rule(e) for name, e in values.mapping(document[section]).items()}
                document[section] = replace(document[section], value=entries)
        return _File(replace(written, value=document), written)

    # --- projects ---------------------------------------------------------------------------------

    def project(self, files: Sequence[tuple[str, Node | None]], origin: Origin) -> Node:
        """Merge the files of a project in order."""
        merged = Node({}, Location(files[0][0]))
        for path, user in files:
            self._including.append(path)
            for file in self.file(path, user, origin.folder, origin):
                merged = settle(merge(merged, self._resolve(file, path, origin)))
            self._including.pop()
        return merged

    def _resolve(self, file: _File, path: str, origin: Origin) -> Node:
        """Return a document with its services extended and its includes added."""
        document = dict(file.document.value)
        for section in SECTIONS:
            node = document.get(section)
            if node is None or node.tag == "!reset":
                continue
            entries = dict(node.value)
            for name in entries:
                written = [file.written.value[section].value[name]]
                if section == "services":
                    entries[name], written = self._extend(file, name, origin.folder, origin, ())
                self.origins.setdefault((section, name), origin)
                self.spellings.setdefault((section, name), []).extend(written)
            document[section] = replace(node, value=entries)
        included = Node({}, Location(path))
        for entry in values.items(document.pop("include", Node(None, Location(path)))):
            included = self._add(included, self._include(entry, origin), entry)
        return merge(included, replace(file.document, value=document))

    def _include(self, entry: Node, origin: Origin) -> Node:
        long = entry if isinstance(entry.value, dict) else entry.holding({"path": entry})
        form = LongForm(origin.folder, self.home, self.report)

        def paths(key: str) -> list[Node]:
            node = long.get(key)
            return [_located(each, form) for each in as_list(node).value] if node else []

        files, directory = paths("path"), paths("project_directory")
        if not files:
            raise entry.error("`include` needs a `path`", "write `- path: other/compose.yaml`")
        for each in files:
            if each.value in self._including or len(self._including) > MAX_CHAIN:
                chain = " includes ".join(map(self.shown, (*self._including, each.value)))
                message = f"the files include each other: {chain}"
                raise each.error(message, "remove one `include`", "compose-cycle")
        folder = directory[0].value if directory else os.path.dirname(files[0].value)
        inner = self.origin(folder, origin.variables, paths("env_file"))
        project = self.project([(each.value, each) for each in files], inner)
        return replace(project, value={k: v for k, v in project.value.items() if k in SECTIONS})

    def _add(self, known: Node, included: Node, entry: Node) -> Node:
        """Add an included project. A definition may be included twice, but not differently."""
        sections = dict(known.value)
        for section, node in included.value.items():
            earlier = sections[section].value if section in sections else {}
            for name, item in node.value.items():
                if name in earlier and fingerprint(earlier[name]) != fingerprint(item):
                    first = self.shown(earlier[name].location.path)
                    message = f"`{section}.{name}` is already defined differently in `{first}`"
                    raise entry.error(message, "rename one of them", "compose-reference")
            sections[section] = replace(node, value=earlier | node.value)
        return replace(known, value=sections)

    def _extend(
        self, file: _File, name: str, folder: str, origin: Origin, chain: tuple[Location, ...]
    ) -> tuple[Node, list[Node]]:
        if name in file.extended:
            return file.extended[name]
        service = file.document.value["services"].value[name]
        written = [file.written.value["services"].value[name]]
        extends = service.get("extends")
        if extends is None or extends.tag == "!reset":
            return service, written
        if service.location in chain or len(chain) > MAX_CHAIN:
            message = f"the service `{name}` extends itself, or more than {MAX_CHAIN} services"
            raise extends.error(message, "remove one `extends`", "compose-cycle")
        target = extends.get("service") if isinstance(extends.value, dict) else extends
        if target is None:
            raise extends.error("`extends` needs a `service`", "add `service: NAME`")
        base_name, sources = values.text(target), [file]
        if other := extends.get("file"):
            other = _located(other, LongForm(folder, self.home, self.report))
            folder = os.path.dirname(other.value)
            sources = self.file(other.value, other, folder, origin)
        for source in sources:
            if (services := source.document.get("services")) and services.get(base_name):
                break
        else:
            message = f"there is no service {target.quoted()} to extend"
            help = "correct the name, or name its `file`"
            raise target.error(message, help, "compose-reference")
        base, inherited = self._extend(
            source, base_name, folder, origin, (*chain, service.location)
        )
        own = replace(service, value={k: v for k, v in service.value.items() if k != "extends"})
        merged = merge(settle(base), replace(own, tag=""), ("services", name))
        self._size += _size(merged)
        if self._size > 5 * MAX_NODES:
            message = f"with `extends` expanded, the stack has more than {5 * MAX_NODES:,} values"
            raise extends.error(message, "extend fewer services", "compose-limit")
        file.extended[name] = (replace(own, value=merged.value), inherited + written)
        return file.extended[name]


def missing_file(node: Node) -> ComposeError:
    help = "create the file, or correct the path, which is relative to the Compose file"
    problem = Problem("compose-file", node.location, f"there is no file {node.quoted()}", help)
    return ComposeError(problem)


def fingerprint(node: Node) -> str:
    return json.dumps(node.spelling(), sort_keys=True, ensure_ascii=False)


def project_name(folder: str, documents: Sequence[Node], variables: Mapping[str, str]) -> str:
    """Return the name that Compose would give the project."""
    names = [node for document in documents if (node := document.get("name"))]
    written = Interpolator(variables.get, True).tree(names[-1], lambda *_: None) if names else None
    name = variables.get("COMPOSE_PROJECT_NAME") or (written and values.text(written))
    return re.sub("[^a-z0-9_-]", "", (name or os.path.basename(folder)).lower()).lstrip("_-")


def _located(node: Node, form: LongForm) -> Node:
    """Return a node with the absolute path, which messages still quote as it is written."""
    if REMOTE.match(values.text(node)):
        message = f"{node.quoted()} is a remote file, which planc does not fetch"
        raise node.error(message, "copy the file into the project", "compose-file")
    return replace(node, value=form.path(node), source=str(node.spelling()))


def _size(node: Node) -> int:
    children = node.value.values() if isinstance(node.value, dict) else node.value
    return 1 + sum(map(_size, children)) if isinstance(node.value, dict | list) else 1
