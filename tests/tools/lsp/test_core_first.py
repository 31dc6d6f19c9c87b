"""Completion offers the core of the language first, and one spelling of each form."""

import pytest
from lsprotocol import types as lsp

from tools.lsp.conftest import Editor

pytestmark = [pytest.mark.process, pytest.mark.asyncio]


async def offered(editor: Editor, lines: str) -> list[str]:
    """Return the labels at `HERE`, in the order in which an editor shows them."""
    file = editor.open(f'plan "p"\n{lines.replace("HERE", " # cursor")}\n')
    parameters = lsp.CompletionParams(file.id, file.at(" # cursor"))
    found = await editor.client.text_document_completion_async(parameters)
    assert isinstance(found, lsp.CompletionList)
    return [each.label for each in sorted(found.items, key=lambda each: each.sort_text or "")]


async def test_the_core_comes_first_and_other_spellings_are_left_out(editor: Editor) -> None:
    for lines, core, extensions in (
        ("HERE", ["scenario", "workload"], ["machine", "mock"]),
        ("service s {\nHERE\n}", ["command", "ports"], ["arg", "setup", "image"]),
        (
            'scenario "s" {\nHERE\n}',
            ["stop T", "wait", "always CONDITION", "isolate T"],
            ["never CONDITION", "repeat"],
        ),
        ('scenario "s" {\nexpect HERE\n}', ["history", "availability", "p99 latency"], ["goodput"]),
    ):
        labels = await offered(editor, lines)
        assert max(map(labels.index, core)) < min(map(labels.index, extensions))

    assert await offered(editor, 'scenario "s" {\nat 1s eventually HERE\n}') == ["within"]
    awaited = await offered(editor, 'scenario "s" {\nwait until HERE\n}')
    assert {"call", "within"} & set(awaited) == {"call"}
    replied = await offered(editor, 'mock m {\nGET "/" -> 200 HERE\n}')
    assert {"body", "text"} & set(replied) == {"body"}
