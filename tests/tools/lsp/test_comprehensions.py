"""The language server in a comprehension."""

from typing import Any

import pytest
from lsprotocol import types as lsp

from tools.lsp.conftest import Editor

pytestmark = [pytest.mark.process, pytest.mark.asyncio]

PLAN = """plan "Sizes"

let size = 1
let doubled = [
  size * 2
  for name, size in [["a", size + 1]]
]
"""


async def test_an_item_hides_an_outer_name_except_in_its_own_values(editor: Editor) -> None:
    file = editor.open(PLAN)

    for use, declaration in {"size * 2": "for name", "size + 1": "let size"}.items():
        place = lsp.DefinitionParams(file.id, file.at(use, 1))
        found: Any = await file.client.text_document_definition_async(place)
        assert [each.range.start.line for each in found] == [file.at(declaration).line]
