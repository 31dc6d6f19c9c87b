"""The command of a container image, as a shell line for the project's root."""

import json
import posixpath
import re
import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

MAX_LINE = 2000
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)\})")
_HERE_DOCUMENT = re.compile(r"""(?<!<)<<-?["']?([A-Za-z_]\w*)""")
_INSTALLED = re.compile(r"(?<![^\s;&|])(?:/[\w.-]+)*/s?bin/(?=[\w.-]+(?!\S))")


@dataclass
class Stage:
    """What a stage of a Dockerfile says about its container's command."""

    entrypoint: Sequence[str] = ()
    command: Sequence[str] = ()
    folder: str = "/"
    variables: dict[str, str] = field(default_factory=dict)

    def line(self, words: Sequence[str]) -> str:
        """Return a command without the paths and variables that only the image has."""
        match words:
            case [shell, "-c", script, *_] if posixpath.basename(shell) in ("sh", "bash"):
                line = self.expand(script.strip())
            case _:
                line = " ".join(map(_quoted, words))
        if folder := self.folder.rstrip("/"):
            line = re.sub(rf"""(?<![^\s="']){re.escape(folder)}(?![^\s/"'])""", ".", line)
        return _INSTALLED.sub("", line) if len(line) <= MAX_LINE else ""

    def expand(self, text: str) -> str:
        text = text[: MAX_LINE + 1]
        expanded = _VARIABLE.sub(lambda m: self.variables.get(m[1] or m[2], m[0]), text)
        return expanded[: MAX_LINE + 1]


def final_stage(dockerfile: str, target: str = "") -> Stage:
    """Return the stage with a name, or else the last one."""
    stages: dict[str, Stage] = {}
    stage, has_command = Stage(), False
    for instruction, rest in _instructions(dockerfile):
        match instruction:
            case "FROM":
                names = [each for each in rest.lower().split() if not each.startswith("--")] or [""]
                base = stages.get(names[0], Stage())
                stage, has_command = replace(base, variables=dict(base.variables)), False
                stages |= dict.fromkeys(names[2:3], stage)
            case "WORKDIR":
                folder = posixpath.join(stage.folder, stage.expand(rest).strip("\"'"))
                stage.folder = posixpath.normpath(folder)[:MAX_LINE]
            case "ENV" | "ARG":
                stage.variables |= _assignments(stage.expand(rest))
            case "CMD":
                stage.command, has_command = _words(rest), True
            case "ENTRYPOINT":
                stage.entrypoint = _words(rest)
                stage.command = stage.command if has_command else ()
    return stages.get(target.lower(), stage)


def _instructions(dockerfile: str) -> Iterator[tuple[str, str]]:
    kept = (each.strip() for each in dockerfile.split("\n"))
    text = "\n".join(each for each in kept if each and not each.startswith("#"))
    lines = iter(text.replace("\\\n", " ").split("\n"))
    for line in lines:
        instruction, *rest = line.split(None, 1) or [""]
        yield instruction.upper(), "".join(rest)
        for end in _HERE_DOCUMENT.findall(line):
            next((each for each in lines if each == end), None)


def _words(argument: str) -> list[str]:
    """As for Docker, whatever is no JSON list of strings is a line for a shell."""
    with suppress(ValueError, RecursionError):
        words = json.loads(argument)
        if isinstance(words, list) and all(isinstance(each, str) for each in words):
            return words
    return ["sh", "-c", argument]


def _assignments(argument: str) -> dict[str, str]:
    with suppress(ValueError):
        first, *others = shlex.split(argument)
        if "=" not in first:
            return {first: " ".join(others)} if others else {}
        return dict(each.split("=", 1) for each in (first, *others))
    return {}


def _quoted(word: str) -> str:
    """Leave variables to the shell, because Compose would have replaced them."""
    return f'"{word}"' if "$" in word and not re.search(r'["`\\]|\$\(', word) else shlex.quote(word)
