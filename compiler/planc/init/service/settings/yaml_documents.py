"""Tolerant reading of YAML, with the limits of the Compose reader on nesting and aliases."""

from typing import Any

from planc_formats.compose.problems import ComposeError
from planc_formats.compose.yaml_tree import parse


def yaml_mappings(text: str) -> list[dict[str, Any]]:
    """Return the documents that are mappings, or none if the text is not valid."""
    try:
        documents = [each.spelling() for each in parse(text, "")]
    except ComposeError:
        return []
    return [each for each in documents if isinstance(each, dict)]


def scalar_text(value: object) -> str:
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)
