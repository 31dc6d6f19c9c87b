"""The argument parser of all commands, with shared options and argument types."""

import argparse
import re
from collections.abc import Collection, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any, NoReturn

from planc.errors import UsageError, suggestion
from planc.exit_status import CANNOT_RUN, CLEAN
from planc_host.platform_support import BACKENDS
from planc_host.system_calls.paths import absolute_path
from planc_vocabulary.limits import STRETCH, Limit
from planc_vocabulary.phrases import noun_for
lazy from planc.vocabulary.backends.plugins import plugin_backends
lazy from planc_vocabulary.server_addresses import parse_address

OUTPUT_FORMATS = ("full", "concise", "json", "github", "gitlab", "sarif")
DOCUMENT_FORMATS = ("json", "gitlab", "sarif")
"""The formats that print a complete document even if there are no findings."""
HUMAN_FORMATS = ("full", "concise")
"""The formats to which a command may add its own status lines."""


class Parser(argparse.ArgumentParser):
    """The parser of one command. It rejects abbreviations, so a new option cannot break scripts."""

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
        lines = [f"{noun_for(len(examples), 'example')}:", *(f"  {each}" for each in examples), ""]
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

    def format_help(self, formatter: argparse.HelpFormatter | None = None) -> str:
        # The default usage line repeats every option, which buries the positional arguments.
        forms = {"*": " [{} ...]", "?": " [{}]", "None": " {}"}
        positionals = (
            forms[str(e.nargs)].format(e.metavar) for e in self._get_positional_actions()
        )
        self.usage = f"{self.prog} [options]{''.join(positionals)}"
        return super().format_help(formatter)

    def section(self, title: str) -> None:
        """List the options that are added from now on under this heading."""
        self._section = self.add_argument_group(title)

    def option(self, *names: str, **settings: Any) -> None:
        """Add an option to the current section. It takes the arguments of `add_argument`."""
        self._section.add_argument(*names, **settings)

    def reports(self) -> None:
        self.option(
            "--reports",
            type=output_folder,
            metavar="DIR",
            help="the report directory (default: from planc.yaml, else reports)",
        )

    def read(self, arguments: Sequence[str]) -> argparse.Namespace:
        """Parse all arguments. Raises UsageError, which suggests the most similar known option."""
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

    def paths(self, what: str = "plan files or folders (default: plans/)") -> None:
        self.add_argument("paths", nargs="*", metavar="PATHS", help=what)

    def output_format(self, what: str = "diagnostics") -> None:
        self.option(
            "--output-format",
            "--format",
            type=one_of("output format", OUTPUT_FORMATS),
            default="full",
            metavar="|".join(OUTPUT_FORMATS),
            help=f"the format of {what} (default: full)",
        )

    def switch(self, name: str, help: str, default: bool | None = False) -> None:
        action = argparse.BooleanOptionalAction
        self.option(name, action=action, default=default, help=help)

    def dask(self) -> None:
        self.option("--dask", metavar="ADDRESS", help="run on the workers of this Dask scheduler")

    def backend(
        self, help: str = "the backend (default: the first of sim, local and docker that fits)"
    ) -> None:
        metavar = "|".join((*BACKENDS, "..."))
        self.option("--on", type=backend_name, metavar=metavar, help=help)

    def allow_host(self) -> None:
        self.option(
            "--allow-host",
            dest="allow_hosts",
            action="extend",
            default=[],
            type=_hosts,
            metavar="HOST,...",
            help="with --on external, the only hosts that the run may reach, as HOST or HOST:PORT",
        )


def output_folder(text: str) -> Path:
    """Resolve an option such as `--reports ../out`, because sessions run in another folder."""
    return Path(absolute_path(text))


def _hosts(text: str) -> list[str]:
    found = []
    for word in map(str.strip, text.split(",")):
        try:
            found.append(str(parse_address(word)))
        except ValueError as error:
            help = "name each host as HOST or HOST:PORT; there are no patterns or networks"
            raise UsageError(f"`{word[:60]}` is not an address: {error}", help) from None
    return found


def require_opt_in(backends: Collection[str], hosts: Collection[str]) -> None:
    """Raise UsageError unless the backend `external` and `--allow-host` are given together."""
    if "external" in backends and not hosts:
        raise UsageError(
            "the backend `external` leaves the test network, and writes to real servers",
            "name the hosts that it may reach: --allow-host HOST,...",
        )
    if hosts and "external" not in backends:
        raise UsageError("`--allow-host` is for `--on external`", "other backends reach no host")


def backend_name(word: str) -> str:
    """Parse the name of a built-in backend, or of one that an installed package provides."""
    if word in BACKENDS:
        return word
    return one_of("backend", (*BACKENDS, *plugin_backends()))(word)


class one_of:
    """An argparse type that accepts one of a few words, and suggests the most similar one."""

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
    """Parse the factor of `--stretch`."""
    try:
        value = float(text)
    except ValueError:
        value = 0.0
    if STRETCH.violation(value):
        raise UsageError(
            f"`{text}` is not a valid factor", f"write a number from 1 to {STRETCH.most}"
        )
    return value


def require_within(limit: Limit, value: float, written: str) -> None:
    """Raise UsageError if the value of an option exceeds its limit."""
    if message := limit.violation(value):
        raise UsageError(f"`{written[:30]}` is too large: {message}", limit.fix)


def whole_number(at_least: int, limit: Limit | None = None, unit: int = 1) -> Any:
    """Return an argparse type for a bounded integer. `unit` converts it to the limit's unit."""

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


def title_or_expression(text: str) -> str:
    """Parse the value of `-k`. Text that is no expression, such as `does not lose`, is a phrase.

    pytest accepts no spaces in a keyword, so each title is also a keyword with underscores.
    """
    is_phrase = any(
        before not in ("and", "or", "not") and word not in ("and", "or")
        for before, word in pairwise(text.split())
    )
    if is_phrase and "(" not in text:
        return re.sub(r"\W+", "_", text.strip())
    return expression(text)


def expression(text: str) -> str:
    """Parse an expression of `-k` or `-m`, rejecting two words with no operator between them."""
    words = re.findall(r"[()]|[^\s()]+", text)
    for before, word in pairwise(words):
        if not {before, word} & {"and", "or", "not", "(", ")"}:
            raise UsageError(
                f"`{text}` has nothing between `{before}` and `{word}`",
                f'"{before} and {word}", or "{before}_{word}" for a part of a test\'s name',
            )
    return text
