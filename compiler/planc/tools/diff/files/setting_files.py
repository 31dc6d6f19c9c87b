"""The files that configure a service, as opposed to those that are its program."""

import re
from collections.abc import Iterable

from planc.tools.diff.check_code.file_contents import SHELL, content_digest
from planc.tools.diff.digests import digest
from planc_vocabulary.source_languages import language_of
lazy from planc_formats.env_files import without_layout

_OF_BUILDS = ("build context", "Dockerfile")
_OF_ANY_CONTENT = ("", "mount")
"""The roles that do not say what a file is for. A copied file has the empty one."""
_OTHER_PROGRAMS = (".rb", ".php", ".cs", ".ex", ".erl", ".scala", ".jar", "package.json")
_PROGRAM_HEADS = (b"#!", b"\x7fELF")
_LINE_FORMATS = (".conf", ".cfg", ".cnf", ".ini", ".properties")
_COMMENT = re.compile(r"\s*(#(?!include).*|;.*\w.*)?")
_ASSIGNMENT = re.compile(r"^(\s*[\w.-]+)\s*=\s*")


def holds_settings(role: str, old: Iterable[str], new: Iterable[str]) -> bool:
    """Return whether an input of a service configures it, given its files in both revisions."""
    if role in _OF_ANY_CONTENT:
        return not (_has_program(old) and _has_program(new))
    return role not in _OF_BUILDS


def is_program(path: str, data: bytes) -> bool:
    return data.startswith(_PROGRAM_HEADS) or _has_program([path]) or path.endswith(SHELL)


def _has_program(paths: Iterable[str]) -> bool:
    return any(language_of(each) or each.endswith(_OTHER_PROGRAMS) for each in paths)


def settings_digest(role: str, path: str, data: bytes) -> str:
    """Return a digest without the comments and the layout of known formats."""
    text = data.decode("utf-8-sig", "surrogateescape").replace("\r\n", "\n")
    if b"\0" not in data and (role == "env file" or path.endswith(".env")):
        return digest(without_layout(text))
    if path.endswith(_LINE_FORMATS):
        lines = (each for each in text.split("\n") if not _COMMENT.fullmatch(each))
        return digest([_ASSIGNMENT.sub(r"\1=", each) for each in lines])
    return content_digest(path, data)
