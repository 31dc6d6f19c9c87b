"""Construction of Lark's LALR(1) parser for the plan grammar.

Lark resolves shift/reduce conflicts silently, but the grammar must have none apart from those of
`operand` and `measure`. This command lists the others, and a test runs the same check:

    python -m planc_grammar.build
"""

import argparse
import logging
import re
import sys
from pathlib import Path
from typing import Any

from lark import Lark, logger

from planc_grammar.grammar_source import PATH, grammar

FOLDER = Path(__file__).parent
# The compiler has its own lexer. "basic" needs no parse table, which the cache restores last.
_OPTIONS: dict[str, Any] = {
    "parser": "lalr",
    "lexer": "basic",
    "start": ["file", "interpolation"],
    "maybe_placeholders": True,
}
_INTENDED_CONFLICT = re.compile(
    r"terminal (LPAR|LSQB|MINUS): .*<(range|intersection|signed|population|moment|soft_name) :"
    r"|terminal NAME: .*: (CALL|TO)>|terminal TEXT: .*: PYTHON>"
    r"|<(measure|measured|measured_nodes) :|terminal (OF|AFTER|RATE|IN|OVER): .*<soft_name :"
)
"""Where two expressions adjoin, a space decides about a bracket or a sign. `call`, `to` and
`python` are keywords there if what they need follows. A measure takes every word that can continue
it.
"""


def build_parser() -> Lark:
    """Build the parser from the grammar, which takes about a second."""
    return Lark(grammar(), source_path=str(PATH), import_paths=[str(FOLDER)], **_OPTIONS)


def parser_inputs() -> list[str]:
    """Return the grammar sources and the options that determine the parser."""
    return [grammar(), (FOLDER / "terminals.lark").read_text("utf-8"), repr(_OPTIONS)]


def find_conflicts() -> list[str]:
    """Build the parser and return Lark's messages about shift/reduce conflicts."""
    collector = _ConflictCollector()
    level, handlers = logger.level, logger.handlers
    logger.handlers = [collector]
    logger.setLevel(logging.DEBUG)
    try:
        build_parser()
    finally:
        logger.handlers = handlers
        logger.setLevel(level)
    return [each for each in collector.conflicts if not _INTENDED_CONFLICT.search(each)]


class _ConflictCollector(logging.Handler):
    """Joins each message about a conflict with the rules that Lark lists after it."""

    def __init__(self) -> None:
        super().__init__(logging.DEBUG)
        self.conflicts: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        message = record.getMessage()
        if "conflict" in message:
            self.conflicts.append(message)
        elif self.conflicts:
            self.conflicts[-1] += message


def main() -> None:
    argparse.ArgumentParser(
        "python -m planc_grammar.build", description="Check the grammar for LALR(1) conflicts."
    ).parse_args()
    if conflicts := find_conflicts():
        sys.exit("the grammar has conflicts:\n" + "\n".join(conflicts))


if __name__ == "__main__":
    main()
