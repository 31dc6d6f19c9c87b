"""Search of a project's source code for paths and for the fields of request bodies.

The patterns fit the common frameworks of many languages, and match much else. That does no harm,
because only what the running stack accepts reaches the plan.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc.init.guessing.example_bodies import (
    SUFFIXES,
    Example,
    examples_in,
    is_example_of,
)
from planc.init.recording.survey.api_discovery import project_files
from planc.init.recording.survey.request_templates import KEY
from planc_host.text_files import decode_text

_SUFFIX = re.compile(
    r"\.(py|[mc]?js|[jt]sx|ts|vue|svelte|go|rs|java|kt|scala|groovy|[cf]s|rb|php|exs?|clj|swift|dart"
    r"|lua|conf|properties)"
)
_NOT_SERVED = re.compile(r"(?i)\.min\.|(^|/)(migrations?|__pycache__|obj|build)/")
_MAX_BYTES, _MAX_FILES, _MAX_LINE = 200_000, 2000, 400
_SEGMENTS = r"[\w.:{}<>$?|-]+(?:/[\w.:{}<>$?|-]+)*/?"
_ABSOLUTE = re.compile(
    rf"""["'`](?:[A-Z]+ |\$\{{\w+\}}|https?://[\w.-]+(?::\d+)?)?(/(?:{_SEGMENTS})?)["'`]"""
)
_RELATIVE = re.compile(
    r"(?:@(?:Get|Post|Put|Patch|Controller|Path)|Mapping|\b(?:re_)?path|\bregister|Route|Http[A-Z]\w+"
    rf"""|Route::\w+|Map[A-Z]\w+|setGlobalPrefix)\((?:\w+ ?= ?)?r?["']\^?({_SEGMENTS})["']"""
)
_UNQUOTED = re.compile(r"(?:\blocation (?:[=^~*]+ )?/|\bresources :|context-path ?= ?/)([\w/-]+)")
_ROUTING = re.compile(
    r"(?i)get|post|put|patch|route|mapping|handle|fetch|axios|path|url|case |resource|controller"
)
_MOUNTING = re.compile(
    r"(?i)\buse\(|group|prefix|mount|RequestMapping|Controller|include|location|\bnest\(|scope"
    r"|blueprint|\bRoute\(|@Path|context-path|base_?url|namespace"
)
_PARAMETER = re.compile(r"(?<=/)(?::\w+\??|\$?\{[^/]*\}|<[^/]*>)(?=/|$)")
_FILE_SYSTEM = re.compile(r"^/(etc|usr|var|tmp|run|dev|proc|bin|opt)/|\.(?!json$|php$)\w{1,5}$")
_ACCESS = re.compile(
    r"""\bbody\??\.(\w+)\b(?!\()|(?:body|data|json|payload|form|params|POST|json\(\))"""
    r"""(?:\.get\(|\[)["':](\w+)|(?:FormValue|PostForm|input)\(["'](\w+)"""
)
_DESTRUCTURING = re.compile(r"\{([\w\s,]{1,200})\}\s*=\s*(?:await )?\w+\.(?:body|json\()")
_DECLARATIONS = (
    re.compile(r'(?P<type>[\w.]+) +`[^`\n]*json:"(?P<name>\w+)'),
    re.compile(r"\b(?:private|public) (?P<type>\w+)\?? (?P<name>\w+)(?:;| \{ get)"),
    re.compile(
        r"(?m)^[ \t]+(?:pub |va[lr] |readonly )?(?P<name>\w+)[?!]?: (?:\{ ?type: )?(?:Optional\[)?"
        r"(?P<type>(?i:str|string|int|float|number|bool|boolean|[iuf]\d\d))\b"
    ),
    re.compile(r"(?P<name>\w+) = (?:models|serializers)\.(?P<type>\w+Field|ForeignKey)\("),
    re.compile(r"(?P<name>\w+) = (?:\w+\.)?Column\((?:\w+\.)?(?P<type>\w+)"),
)
_TYPE_NAME = re.compile(r"\b(?:class(?! Meta)|struct|record|interface|type) ([A-Z]\w+)")
_COMPONENTS = re.compile(r"\brecord \w+\(((?:[^()]|\([^()]*\))*)\)")
_COMPONENT = re.compile(r"(\w+) (\w+)\s*(?:,|$)")


@dataclass
class SourceHints:
    paths: dict[str, set[str]] = field(default_factory=dict)
    """Each path, with `KEY` for its parameters, and the writing methods that its lines mention."""
    prefixes: list[str] = field(default_factory=list)
    """Paths under which others may be mounted."""
    field_sets: list[dict[str, str]] = field(default_factory=list)
    """For each file that reads or declares fields, their names with their types, if known."""
    types: dict[str, dict[str, str]] = field(default_factory=dict)
    """The fields of each class or struct, by its name in lower case."""
    examples: list[Example] = field(default_factory=list)

    def examples_for(self, path: str) -> list[dict[str, Any]]:
        return [body for end, body in self.examples if is_example_of(end, path)]

    def fields_for(self, path: str) -> list[dict[str, str]]:
        """Return the sets of fields, starting with the types that are named like a path."""
        noun = re.sub("(ie|e)?s$|[_-]", "", ["", *re.findall("[a-z][a-z_-]+", path.lower())][-1])
        names = [name for name in self.types if noun and noun in name]
        names.sort(key=lambda each: (not re.search("create|new|request", each), len(each)))
        return [*(self.types[name] for name in names[:2]), *self.field_sets]


def read_source_hints(folders: Iterable[Path]) -> SourceHints:
    hints = SourceHints()
    files = dict.fromkeys(path for folder in folders for path in _source_files(folder))
    for path in sorted(files, key=lambda each: each.suffix in SUFFIXES)[:_MAX_FILES]:
        try:
            if path.stat().st_size > _MAX_BYTES:
                continue
            text = decode_text(path.read_bytes(), "replace")
        except OSError:
            continue
        if path.suffix in SUFFIXES:
            hints.examples += examples_in(text)
        else:
            add_hints(hints, text)
    return hints


def _source_files(folder: Path) -> Iterator[Path]:
    for path in [folder] if folder.is_file() else project_files(folder):
        is_known = _SUFFIX.fullmatch(path.suffix) or path.suffix in SUFFIXES
        is_source = is_known and not _NOT_SERVED.search(path.relative_to(folder).as_posix())
        if is_source and not path.is_symlink() and path.is_file():
            yield path


def add_hints(hints: SourceHints, text: str) -> None:
    lines = [line for line in text.splitlines() if len(line) <= _MAX_LINE]
    own_prefixes: list[str] = []
    for index, line in enumerate(lines):
        is_mount = _MOUNTING.search(line)
        if not is_mount and not _ROUTING.search(line):
            continue
        # The options of a call often follow its path on the next line.
        context = " ".join(lines[index : index + 2])
        methods = set(re.findall("POST|PUT", context.upper().replace("INPUT", "")))
        for path in _paths(line):
            for each in (path, *(prefix + path for prefix in own_prefixes[-1:] if not is_mount)):
                hints.paths.setdefault(each, set()).update(methods)
            if is_mount and KEY not in path and (prefix := path.rstrip("/")):
                own_prefixes.append(prefix)
                # The handlers below a class's path often have no path of their own.
                hints.paths[path] |= (
                    {"POST"} if re.search("Post|resources|register", text) else set()
                )
    hints.prefixes += [each for each in dict.fromkeys(own_prefixes) if each not in hints.prefixes]
    source = "\n".join(lines)
    read = ["".join(groups) for groups in _ACCESS.findall(source)]
    read += [*re.findall(r"\w+", names) for names in _DESTRUCTURING.findall(source)]
    declared = _declared(source)
    starts = list(_TYPE_NAME.finditer(source))
    for start, end in zip(starts, [*(each.start() for each in starts[1:]), None], strict=False):
        if fields := _declared(source[start.start() : end]):
            hints.types.setdefault(start[1].lower(), fields)
    # What a handler reads from a request is better evidence than a declaration.
    hints.field_sets[:0] = [{name: declared.get(name, "") for name in read}] if read else []
    hints.field_sets += [declared] if declared else []


def _declared(source: str) -> dict[str, str]:
    fields = {m["name"]: m["type"] for each in _DECLARATIONS for m in each.finditer(source)}
    components = (e for record in _COMPONENTS.findall(source) for e in _COMPONENT.findall(record))
    return fields | {name: kind for kind, name in components}


def _paths(line: str) -> Iterator[str]:
    relative = (*_RELATIVE.findall(line), *_UNQUOTED.findall(line))
    for written in (*_ABSOLUTE.findall(line), *(f"/{each}" for each in relative)):
        path = _PARAMETER.sub(KEY, written.rstrip("$"))
        if re.fullmatch(f"[A-Za-z0-9_./{KEY}-]+", path) and not _FILE_SYSTEM.search(path):
            yield path
