"""argparse with manners: errors in our own form, with the nearest known word."""

from __future__ import annotations

import argparse
import re
from collections.abc import Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any, NoReturn

from planc.errors import UsageError, suggestion
from planc.exit_status import CANNOT_RUN, CLEAN
from planc_vocabulary.limits import STRETCH, Limit

OUTPUT_FORMATS = ("full", "concise", "json", "github", "gitlab", "sarif")
DOCUMENT_FORMATS = ("json", "gitlab", "sarif")
"""Formats that are a whole document, also where there is nothing to tell."""
HUMAN_FORMATS = ("full", "concise")
"""Formats beside which a verb may say in its own words what it did."""


class Parser(argparse.ArgumentParser):
    """Options of one verb. Abbreviations are refused: scripts must not break by a new option."""

    def __init__(
        self,
        verb: str,
        description: str,
        *,
        examples: Sequence[str] = (),
        statuses: Mapping[int, str] | None = None,
    ) -> None:
        """`statuses` explains the exit statuses other than CANNOT_RUN, which is always listed."""
        table = {CLEAN: "success", CANNOT_RUN: "the command could not run", **(statuses or {})}
        lines = [f"example{'s' * (len(examples) > 1)}:", *(f"  {each}" for each in examples), ""]
        lines = lines if examples else []
        lines += ["exit status:", *(f"  {n}  {text}" for n, text in sorted(table.items()))]
        super().__init__(
            prog=f"planc {verb}",
            description=description,
            epilog="\n".join(lines),
            allow_abbrev=False,
            formatter_class=argparse.RawDescriptionHelpFormatter,
        )
        self._section: argparse._ActionsContainer = self

    def format_help(self) -> str:
        # The default usage line repeats every option, which buries the positional arguments.
        forms = {"*": " [{} ...]", "?": " [{}]", "None": " {}"}
        positionals = (
            forms[str(e.nargs)].format(e.metavar) for e in self._get_positional_actions()
        )
        self.usage = f"{self.prog} [options]{''.join(positionals)}"
        return super().format_help()

    def section(self, title: str) -> None:
        """List the options that are added from now on under this heading."""
        self._section = self.add_argument_group(title)

    def option(self, *names: str, **settings: Any) -> None:
        """Add an option to the current section. It takes the arguments of `add_argument`."""
        self._section.add_argument(*names, **settings)

    def reports(self) -> None:
        self.option(
            "--reports",
            type=Path,
            metavar="DIR",
            help="the report directory (default: from planc.yaml, else reports)",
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
        self.option(
            "--output-format",
            type=one_of("output format", OUTPUT_FORMATS),
            default="full",
            metavar="|".join(OUTPUT_FORMATS),
            help="how findings are shown (default: full)",
        )

    def switch(self, name: str, help: str, default: bool | None = False) -> None:
        action = argparse.BooleanOptionalAction
        self.option(name, action=action, default=default, help=help)

    def dask(self) -> None:
        self.option(
            "--dask", metavar="ADDRESS", help="run on the workers of this scheduler of Dask"
        )

    def backend(self, help: str = "the backend (default: planc.yaml's, else sim)") -> None:
        from planc.vocabulary.backends import BACKENDS

        metavar = "|".join((*BACKENDS, "..."))
        self.option("--on", type=backend_name, metavar=metavar, help=help)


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
