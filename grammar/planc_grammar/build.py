"""Construction of Lark's LALR(1) parser for the plan grammar.

Lark resolves shift/reduce conflicts silently, but the grammar must have none. This command lists
them, and a test runs the same check:

    python -m planc_grammar.build
"""

from __future__ import annotations

import argparse
import logging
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


def build_parser() -> Lark:
    """Build the parser from the grammar, which takes about a second."""
    return Lark(grammar(), source_path=str(PATH), import_paths=[str(FOLDER)], **_OPTIONS)


def parser_inputs() -> list[str]:
    """Return the grammar sources and the options that determine the parser."""
    return [grammar(), (FOLDER / "terminals.lark").read_text("utf-8"), repr(_OPTIONS)]


def find_conflicts() -> list[str]:
    """Build the parser and return Lark's messages about shift/reduce conflicts."""
    collector, level = _ConflictCollector(), logger.level
    logger.addHandler(collector)
    logger.setLevel(logging.DEBUG)
    try:
        build_parser()
    finally:
        logger.removeHandler(collector)
        logger.setLevel(level)
    return collector.messages


class _ConflictCollector(logging.Handler):
    def __init__(self) -> None:
        super().__init__(logging.DEBUG)
        self.messages: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        if "conflict" in record.getMessage() or self.messages:
            self.messages.append(record.getMessage())


def main() -> None:
    argparse.ArgumentParser(
        "python -m planc_grammar.build", description="Check the grammar for LALR(1) conflicts."
    ).parse_args()
    if conflicts := find_conflicts():
        sys.exit("the grammar has conflicts:\n" + "\n".join(conflicts))


if __name__ == "__main__":
    main()
