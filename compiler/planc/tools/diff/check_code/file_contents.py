"""Digests of the files that checks read, without the layout and the comments of known formats."""

import json
import posixpath
import re
import tomllib
from contextlib import suppress
from hashlib import sha256

import yaml

from planc.tools.diff.digests import digest

SHELL = (".sh", ".bash")
JAVASCRIPT = (".js", ".mjs", ".cjs", ".ts")
_COMMENTS = {
    **dict.fromkeys((*SHELL, ".py"), re.compile(rb"^[ \t]*(#(?!!).*)?\n", re.MULTILINE)),
    **dict.fromkeys((*JAVASCRIPT, ".go"), re.compile(rb"^[ \t]*(// .*)?\n", re.MULTILINE)),
    ".sql": re.compile(rb"^[ \t]*(--.*)?\n", re.MULTILINE),
}


def without_comments(path: str, data: bytes) -> bytes:
    """Remove the lines that hold only a comment, and the line endings that git may convert."""
    if b"\0" in data:
        return data
    data = data.replace(b"\r\n", b"\n")
    comments = _COMMENTS.get(posixpath.splitext(path)[1])
    return (comments.sub(b"", data) if comments else data).removesuffix(b"\n")


def content_digest(path: str, data: bytes) -> str:
    with suppress(ValueError, RecursionError, yaml.YAMLError):
        if posixpath.basename(path) == "package.json":
            return digest(_test_settings(json.loads(data)))
        if path.endswith(".json"):
            return digest(json.loads(data))
        if path.endswith(".toml"):
            return digest(tomllib.loads(data.decode()))
        if path.endswith((".yaml", ".yml")):
            return digest([repr(event) for event in yaml.parse(data, yaml.SafeLoader)])
    return sha256(without_comments(path, data)).hexdigest()


def _test_settings(package: object) -> object:
    if not isinstance(package, dict):
        return package
    return [package.get(key) for key in ("scripts", "jest", "mocha", "ava")]
