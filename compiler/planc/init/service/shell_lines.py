"""Whether a declared shell line can run in a repository, judged from its files alone."""

import os
import re
import shlex
from pathlib import Path

from planc.init.service.image_commands import MAX_LINE
from planc.init.service.repository_files import package_section, text_of

NODE_PROGRAMS = ("node", "npm", "npx", "pnpm", "yarn", "bun")
_COMMON_PROGRAMS = re.compile(
    rf"{'|'.join(NODE_PROGRAMS)}|deno|python[\d.]*|uv|poetry|pipenv|java|ruby|bundle|php"
    r"|(ba)?sh|cd|echo|export|set|sleep"
)
_PYTHON_PACKAGES = (
    "requirements*.txt",
    "requirements/*.txt",
    "pyproject.toml",
    "Pipfile",
    "*.lock",
)
PROGRAM_FILE = re.compile(r"[\w./*][^=$]*\.(py|[mc]?js|ts|jar|sh|rb)")


def started(root: Path, program: str) -> str:
    """Name the interpreter of a script that only the image makes executable."""
    if "/" in program and not os.access(root / program, os.X_OK):
        first = re.match(r"#! ?\S*/(?:env )?([\w.]+)", text_of(root / program))
        return f"{first[1]} {program}" if first else program
    return program


def runs_here(root: Path, line: str) -> bool:
    """Return whether the programs of a line exist outside an image, once packages are installed."""
    commands, folder = simple_commands(line), root
    is_built = "build" in package_section(root, "scripts")
    for program, *arguments in commands:
        files = [each for each in arguments if PROGRAM_FILE.fullmatch(each)]
        files = [each for each in files if not (is_built and each.endswith("js"))]
        if "/" in program:
            files.append(program)
        elif not (_COMMON_PROGRAMS.fullmatch(program) or _is_python_package(root, program)):
            return False
        if not all(each[0] != "/" and os.path.isfile(folder / each) for each in files):
            return False
        folder = folder.joinpath(*arguments[:1]) if program == "cd" else folder
    return bool(commands)


def _is_python_package(root: Path, name: str) -> bool:
    listed = re.compile(rf"""(?im)(^|["']){re.escape(name)}(?![\w-])""")
    files = (path for pattern in _PYTHON_PACKAGES for path in root.glob(pattern))
    return any(listed.search(text_of(each)) for each in files)


def simple_commands(line: str) -> list[list[str]]:
    """Return the words of each command from its program on, or nothing for a malformed line."""
    lexer = shlex.shlex(line, posix=True, punctuation_chars=";&|")
    lexer.whitespace_split = True
    try:
        words = list(lexer) if len(line) <= MAX_LINE and "\0" not in line else []
    except ValueError:
        return []
    commands: list[list[str]] = [[]]
    for word in words:
        if word in (";", "&&", "||", "|"):
            commands.append([])
        elif commands[-1] or not re.match(r"\w+=|(exec|env)$", word):
            commands[-1].append(word)
    return [each for each in commands if each]
