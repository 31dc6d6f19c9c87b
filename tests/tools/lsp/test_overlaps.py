"""The language server in `explore together`."""

from typing import Any

import pytest
from lsprotocol import types as lsp
from tests.tools.test_explore_together import PLAN

from tools.lsp.conftest import Editor

pytestmark = [pytest.mark.process, pytest.mark.asyncio]


async def test_the_block_is_completed_explained_and_resolved(editor: Editor) -> None:
    file = editor.open(PLAN)

    assert "together" in await file.labels("together {")
    assert {"lost-update", "double-write"} <= set(await file.labels("lost-update"))
    for table in ("labels", "jars"):
        assert "shop" in await file.labels(f'shop.edit in "{table}"')
        assert "edit" in await file.labels(f'edit in "{table}"')
    for word in ("together {", "lost-update"):
        params = lsp.HoverParams(file.id, file.at(word, 1))
        hover: Any = await file.client.text_document_hover_async(params)
        assert "must end as some serial order does" in hover.contents.value
    for use, declaration in (("edit in", "edit(j, at)"), ('jar, "top"', "let jar")):
        place = lsp.DefinitionParams(file.id, file.at(use, 1))
        found: Any = await file.client.text_document_definition_async(place)
        assert [each.range.start.line for each in found] == [file.at(declaration).line]
