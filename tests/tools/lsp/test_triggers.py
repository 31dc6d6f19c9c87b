"""The language server in the step that triggers a fault."""

from typing import Any

import pytest
from lsprotocol import types as lsp

from tools.lsp.conftest import PLAN, Editor

pytestmark = [pytest.mark.process, pytest.mark.asyncio]


async def test_a_trigger_is_completed_explained_and_resolved(editor: Editor) -> None:
    step = 'leader(store) before it sends "PUT" to store for 5s'
    file = editor.open(PLAN.replace("leader(store) for 5s", step))

    assert {"before", "after"} <= set(await file.labels("before it"))
    assert {"it", "store"} <= set(await file.labels("it sends"))
    assert {"sends", "answers", "renames"} <= set(await file.labels("sends"))
    for word in ("before it", "sends"):
        hover: Any = await file.client.text_document_hover_async(
            lsp.HoverParams(file.id, file.at(word, 1))
        )
        assert "wait for an I/O step" in hover.contents.value
    found: Any = await file.client.text_document_definition_async(
        lsp.DefinitionParams(file.id, file.at("to store", 4))
    )
    assert [each.range.start.line for each in found] == [file.at("cluster store").line]
