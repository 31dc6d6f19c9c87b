"""Conversion of planc.yaml to flat key-value settings, so that two versions can be compared.

Each setting has a dotted name, such as `gates.success-rate` or `profiles.ci.repeat`, a value and a
line number.
"""

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

lazy import yaml

from planc.config import config_path
from planc_host.text_files import decode_text
from planc_vocabulary.spellings import Place, preferred
lazy from planc.config.schema import File
lazy from planc.config.validation import key_lines


@dataclass(frozen=True)
class FlatConfig:
    """The settings that the file sets explicitly. Defaults are omitted."""

    values: Mapping[str, Any] = field(default_factory=dict)
    lines: Mapping[str, int] = field(default_factory=dict)


def flatten_config(root: str | os.PathLike[str]) -> FlatConfig:
    """Flatten a planc.yaml that `load_config` has validated. A missing file has no settings."""
    path = config_path(root)
    if not os.path.isfile(path):
        return FlatConfig()
    text = decode_text(Path(path).read_bytes())
    node, data = yaml.compose(text, Loader=yaml.SafeLoader), yaml.safe_load(text)
    if node is None or data is None:
        return FlatConfig()
    values = File.model_validate(data).model_dump(by_alias=True, exclude_unset=True)
    lines = {".".join(map(str, key_path)): line for key_path, line in key_lines(node)}
    return FlatConfig(dict(_flatten("", values)), lines)


def _flatten(prefix: str, value: Any) -> Iterator[tuple[str, Any]]:
    # The components of a gate depend on each other, so they are one setting.
    if isinstance(value, dict) and value and not prefix.endswith("gates.code-coverage"):
        for name, inner in value.items():
            yield from _flatten(f"{prefix}.{name}" if prefix else str(name), inner)
    elif prefix in ("hunt.faults", "hunt.without") and value:
        yield prefix, [preferred(Place.FAULT_NAME, name) for name in value]
    elif prefix:
        yield prefix, value
