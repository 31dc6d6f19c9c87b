"""Script that keeps only the first sectors of the last commit, as a power cut in it can."""

import os
import sys

from tests.benchmarks.real_bugs.reproduction import BUG_SHOWN, running

COMMAND = ("{lib}/bin/python", "{lib}/app.py", "{address}")
with running(*COMMAND) as store:
    assert store.call("write", "old", "kept") is not None
    assert os.path.getsize("data.db.wal") < 4096
    assert store.call("write", "torn", "x" * 8192) is not None
os.truncate("data.db.wal", 4096)
with running(*COMMAND) as store:
    sys.exit(0 if store.call("read", "old") == "kept" else BUG_SHOWN)
