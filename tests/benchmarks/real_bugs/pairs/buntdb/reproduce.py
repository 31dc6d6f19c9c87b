"""Script that cuts one write short, writes again, and restarts the store."""

import sys

from tests.benchmarks.real_bugs.reproduction import BUG_SHOWN, running

VALUE = "x" * 8192
with running("{lib}/app", "{address}") as store:
    with store.file_size_limit(4096):
        assert store.call("write", "short", VALUE) is None
    assert store.call("write", "later", VALUE) is not None
with running("{lib}/app", "{address}") as store:
    sys.exit(0 if store.call("read", "later") == VALUE else BUG_SHOWN)
