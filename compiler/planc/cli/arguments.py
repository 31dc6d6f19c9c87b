"""argparse with manners: errors in our own form, with the nearest known word."""

from __future__ import annotations

import argparse
import re
from collections.abc import Sequence
from itertools import pairwise
from typing import Any, NoReturn

from planc.errors import UsageError, suggestion
from planc_vocabulary.limits import STRETCH, Limit

OUTPUT_FORMATS = ("full", "concise", "json", "github", "gitlab", "sarif")
DOCUMENT_FORMATS = ("json", "gitlab", "sarif")
"""Formats that are a whole document, also where there is nothing to tell."""
HUMAN_FORMATS = ("full", "concise")
"""Formats beside which a verb may say in its own words what it did."""


class Parser(argparse.ArgumentParser):
    """Options of one verb. Abbreviations are refused: scripts must not break by a new option."""

    def __init__(self, verb: str, description: str, **more: Any) -> None:
        super().__init__(
            prog=f"planc {verb}",
            description=description,
            allow_abbrev=False,
            formatter_class=argparse.RawDescriptionHelpFormatter,
            **more,
        )

    def read(self, arguments: Sequence[str]) -> argparse.Namespace:
        """Parse all arguments; raises UsageError with the nearest known option."""
        options, rest = self.parse_known_args(arguments)
        if rest:
            word = rest[0].partition("=")[0]
            kind = "option" if word.startswith("-") else "argument"
            raise UsageError(
                f"{self.prog} has no {kind} `{word}`",
                suggestion(word, self.known_options(), f"see `{self.prog} --help`"),
            )
        return options

    def known_options(self) -> list[str]:
        return [name for name in self._option_string_actions if name.startswith("--")]

    def error(self, message: str) -> NoReturn:
        raise UsageError(f"{self.prog}: {message}", f"see `{self.prog} --help`")

    def paths(self, what: str = "plan files or folders; the default is plans/") -> None:
        self.add_argument("paths", nargs="*", metavar="PATHS", help=what)

    def output_format(self) -> None:
        self.add_argument(
            "--output-format",
            type=one_of("output format", OUTPUT_FORMATS),
            default="full",
            metavar="|".join(OUTPUT_FORMATS),
            help="how findings are shown (default: full)",
        )

    def switch(self, name: str, help: str, default: bool | None = False) -> None:
        action = argparse.BooleanOptionalAction
        self.add_argument(name, action=action, default=default, help=help)

    def dask(self) -> None:
        self.add_argument(
            "--dask", metavar="ADDRESS", help="run on the workers of this scheduler of Dask"
        )

    def backend(self, help: str = "the backend (default: planc.yaml's, else sim)") -> None:
        from planc.vocabulary.backends import BACKENDS

        metavar = "|".join((*BACKENDS, "..."))
        self.add_argument("--on", type=backend_name, metavar=metavar, help=help)


def backend_name(word: str) -> str:
    """Be an argparse type: a backend of ours, or one that an installed package brings."""
    from planc.vocabulary.backends import BACKENDS

    if word in BACKENDS:
        return word
    from planc.vocabulary.backends.plugins import plugin_backends

    return one_of("backend", (*BACKENDS, *plugin_backends()))(word)


class one_of:
    """An argparse type: one of a few words, with the nearest one named when it is none of them."""

    def __init__(self, what: str, known: Any) -> None:
        self.what = what
        self.known = tuple(known)

    def __call__(self, word: str) -> str:
        if word in self.known:
            return word
        choice = "one of " + ", ".join(self.known)
        raise UsageError(
            f"there is no {self.what} `{word}`", suggestion(word, self.known, f"use {choice}")
        )


def factor(text: str) -> float:
    """Be an argparse type: how many times as long, at least as long."""
    try:
        value = float(text)
    except ValueError:
        value = 0.0
    if STRETCH.violation(value):
        raise UsageError(f"`{text}` is no factor", f"write a number from 1 to {STRETCH.most}")
    return value


def require_within(limit: Limit, value: float, written: str) -> None:
    """Raise UsageError for the value of an option that breaks a limit."""
    if message := limit.violation(value):
        raise UsageError(f"`{written[:30]}` is too large: {message}", limit.fix)


def whole_number(at_least: int, limit: Limit | None = None, unit: int = 1) -> Any:
    """Return an argparse type: an integer with a lower bound. `unit` converts it for the limit."""

    def read(text: str) -> int:
        try:
            value = int(text)
        except ValueError:
            raise UsageError(f"`{text}` is not a whole number") from None
        if value < at_least:
            raise UsageError(f"`{text}` is too small: at least {at_least} is needed")
        if limit is not None:
            require_within(limit, min(value, 10**30) * unit, text)
        return value

    return read


def expression(text: str) -> str:
    """Read what `-k` and `-m` take, as far as words without an operator between them go."""
    words = re.findall(r"[()]|[^\s()]+", text)
    for before, word in pairwise(words):
        if not {before, word} & {"and", "or", "not", "(", ")"}:
            raise UsageError(
                f"`{text}` has nothing between `{before}` and `{word}`",
                f'"{before} and {word}", or "{before}_{word}" for a part of a test\'s name',
            )
    return text
