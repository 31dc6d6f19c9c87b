"""Script that models a power cut which keeps a rename, but not the file's unsynced data."""

import sys
from pathlib import Path

from tests.benchmarks.real_bugs.reproduction import BUG_SHOWN, running

RECORDER = str(Path(__file__).with_name("record_syncs.js"))
COMMAND = ("node", "--require", RECORDER, "{lib}/app.js", "{address}")
data, synced = Path("data.db"), Path("synced")

with running(*COMMAND) as store:
    assert store.call("write", "old", "kept") is not None
# The first file has reached the disk by the next start, which compacts it into a new one.
Path("first").hardlink_to(data)
synced.write_text(f"{data.stat().st_ino}\n")
with running(*COMMAND) as store:
    assert store.call("read", "old") == "kept"
if str(data.stat().st_ino) not in synced.read_text().split():
    data.write_bytes(b"")
with running(*COMMAND) as store:
    sys.exit(0 if store.call("read", "old") == "kept" else BUG_SHOWN)
