"""The language server in the blocks of a flow."""

from typing import Any

import pytest
from lsprotocol import types as lsp
from tests.tools.test_flow_blocks import PLAN

from tools.lsp.conftest import Editor

pytestmark = [pytest.mark.process, pytest.mark.asyncio]

DECLARATIONS = {
    "page(cursor)": "page(c)",
    "cursor = found": "let cursor",
    "found.next": "let found",
    "item.price >=": "for item",
}


async def test_names_lead_to_their_declarations(editor: Editor) -> None:
    file = editor.open(PLAN)

    for use, declaration in DECLARATIONS.items():
        place = lsp.DefinitionParams(file.id, file.at(use, 1))
        found: Any = await file.client.text_document_definition_async(place)
        assert [each.range.start.line for each in found] == [file.at(declaration).line]
