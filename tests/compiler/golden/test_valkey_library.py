"""The library `planc/valkey` and its starter plans are generated from those of Redis."""

import os
import re
from pathlib import Path

import pytest

from planc.tools.format import format_source

LIBRARIES = Path(__file__).parents[3] / "runtime/planc_libraries"
HEADER = "# Generated from redis.plan by `make renew`.\n"
REPLACEMENTS = {
    r'package "redis-server"': 'package "conda-forge::valkey-server"',
    r"redis(-server|_nodes|_load)\b": r"valkey\1",
    r'(service |of |library "|planc/|`)redis\b(?![.\[])': r"\1valkey",
    r"Redis": "Valkey",
}


@pytest.mark.parametrize("suffix", [None, "", "-sentinel", "-cluster"])
def test_valkey_follows_redis(suffix: str | None) -> None:
    source = LIBRARIES / ("redis.plan" if suffix is None else f"starters/redis{suffix}.plan")
    text = source.read_text()
    for pattern, replacement in REPLACEMENTS.items():
        text = re.sub(pattern, replacement, text)
    text = format_source(HEADER + text if suffix is None else text)
    target = source.with_name(source.name.replace("redis", "valkey"))
    if os.environ.get("PLANC_UPDATE_GOLDEN"):
        target.write_text(text)
    assert target.read_text() == text, "`make renew` regenerates it"
