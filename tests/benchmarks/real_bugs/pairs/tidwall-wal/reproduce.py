"""Script that leaves half of an append in the log, and starts the store again."""

import sys

from tests.benchmarks.real_bugs.reproduction import BUG_SHOWN, running

with running("{lib}/app", "{address}") as store:
    assert store.call("write", "old", "kept") is not None
    with store.file_size_limit(4096):
        assert store.call("write", "torn", "x" * 8192) is None
with running("{lib}/app", "{address}") as store:
    sys.exit(0 if store.call("read", "old") == "kept" else BUG_SHOWN)
