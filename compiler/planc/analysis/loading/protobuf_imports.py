"""Discovery of the project files that a `.proto` file imports."""

import posixpath
import re

_COMMENT_OR_IMPORT = re.compile(
    rb"""//[^\n]*|/\*.*?(?:\*/|\Z)|\bimport\s*(?:(?:public|weak|option)\s*)?["']([^"'\n]*)["']"""
    rb"""|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?""",
    re.DOTALL,
)
_VENDOR_FOLDERS = ("", "proto", "third_party", "vendor")


def imported_names(text: bytes) -> list[str]:
    names = (each.decode("utf-8", "replace") for each in _COMMENT_OR_IMPORT.findall(text) if each)
    return [name for name in names if name == posixpath.normpath(name) and name[0] not in "./"]


def candidates(importer: str, name: str) -> list[str]:
    """Return the project paths at which an import is searched, from the importer to the root."""
    parts = importer.split("/")[:-1]
    return [
        posixpath.join(*parts[:depth], vendor, name)
        for depth in range(len(parts), -1, -1)
        for vendor in _VENDOR_FOLDERS
    ]
