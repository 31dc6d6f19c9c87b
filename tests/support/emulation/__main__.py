"""Run a command under the emulation: `python tests/support/emulation darwin|win32 COMMAND...`."""

import subprocess
import sys
import tempfile
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[2])

from support import emulation  # noqa: E402

if len(sys.argv) < 3 or sys.argv[1] not in (emulation.MACOS, emulation.WINDOWS):
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as folder:
    variables = emulation.environment(sys.argv[1], Path(folder))
    sys.exit(subprocess.run(sys.argv[2:], env=variables, check=False).returncode)
