"""The commands that a user types for a shell, as strings of a cluster's first plan."""

import re
import shlex
from collections.abc import Callable
from pathlib import Path

from planc.errors import UsageError
from planc.init.service.library_printer import SHELL_SYNTAX
from planc.init.service.library_secrets import secrets_of
from planc.init.service.shell_lines import PROGRAM_FILE
from planc.init.service.start_options import StartOptions
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import text, verbatim

NODE_VALUE = re.compile(
    r"((?<!\$)\{(?:node\.|port\.|first\.|project\b|peers |if )(?:[^{}]|\{[^{}]*\})*\})"
)
"""An interpolation of the plan. Other braces, as of JSON or a shell, are literal."""
_MOVE_VALUE = re.compile(r"((?<!\$)\{(?:(?:source|target|port)\.[\w.]+|key|project)\})")
"""The same in the command that moves keys."""


def from_root(root: Path, line: str) -> str:
    """Anchor the project's programs, because a node runs in its own data directory."""

    def anchored(match: re.Match[str]) -> str:
        word = match[0]
        is_program = "/" in word and match.start() == 0
        is_script = PROGRAM_FILE.fullmatch(word) and ("/" in word or (root / word).is_file())
        return f"{{project}}/{word.removeprefix('./')}" if is_program or is_script else word

    return re.sub(r"(?<!\S)[\w.][\w./-]*(?!\S)", anchored, line.strip())


def command_text(line: str, *, takes_args: bool = False) -> str:
    return plain_text(_in_shell(line, NODE_VALUE, takes_args=takes_args))


def plain_text(line: str) -> str:
    return _text(line, NODE_VALUE)


def move_text(line: str, head: str) -> str:
    """Return the command that moves keys between two shards. Raises UsageError.

    The function `head` chooses the node of a shard at each attempt, because a failover changes it.
    """
    options = StartOptions(commands=[line])
    options.check()
    if unknown := NODE_VALUE.search(_MOVE_VALUE.sub("", line)):
        raise UsageError(
            f"--reshard has no value {unknown[0]}",
            "write {key}, or a field of either side, as in {source.ip} or {target.status.id}",
        )
    if secrets_of(options):
        raise UsageError(
            "--reshard has a password, which would be written into the plan",
            "pass it with --env PASSWORD=..., and write $PASSWORD in the command",
        )

    def of_shards(expression: str) -> str:
        of_nodes = re.sub(r"^port\.", "source.ports.", expression)
        return re.sub(r"^(source|target)\.", rf"{head}(\1).", of_nodes)

    return _text(_in_shell(line, _MOVE_VALUE), _MOVE_VALUE, of_shards)


def _in_shell(line: str, value: re.Pattern[str], *, takes_args: bool = False) -> str:
    """Let a shell run a line that needs one."""
    if not SHELL_SYNTAX.search(value.sub("", line)):
        return line
    return shlex.join(["sh", "-c", f'{line} "$@"', "sh"] if takes_args else ["sh", "-c", line])


def _text(line: str, value: re.Pattern[str], rewritten: Callable[[str], str] = str) -> str:
    parts = (verbatim(rewritten(e[1:-1])) if value.fullmatch(e) else e for e in value.split(line))
    return printed(text(*parts))
