"""Keeps every plan that these tests let `planc init` print close to the core of the language."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from planc.init.printing.stack_plan import StackPlan
from planc.init.service.library_printer import StartLibrary
from planc_grammar.core import CORE
from support.core_keywords import keywords_in, keywords_in_fragment

RECORDED = {"auth", "body", "cookies", "flow", "form", "grpc", "header", "multipart"}
"""The extensions that a recorded request may need."""
PRINTED = {
    "agrees", "alias", "else", "from", "if", "job", "least", "most", "ok", "reached", "setup",
    "steps", "stress", "then", "with", "without",
}  # fmt: skip
"""The other words outside the core, each of which a reader of the plan has to look up."""


@pytest.fixture(autouse=True)
def plans_stay_in_the_core(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    used: set[str] = set()

    def observed(text: Callable[..., str]) -> Callable[..., str]:
        def observed_text(printer: Any, *use: str) -> str:
            plan = text(printer, *use)
            # A test may pass its own service in place of the `use` statement.
            used.update(keywords_in(plan).difference(*map(keywords_in_fragment, use)))
            return plan

        return observed_text

    for printer in (StackPlan, StartLibrary):
        monkeypatch.setattr(printer, "text", observed(printer.text))
    yield
    assert used - CORE - RECORDED - PRINTED == set()
