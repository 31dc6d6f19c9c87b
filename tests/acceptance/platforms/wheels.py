"""Check that planc and its extras install on macOS (arm64) and Windows without a compiler.

It asks the package index, so `.ci/nightly wheels` runs it, and no test does.
"""

import os
import subprocess
import sys
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[3] / "pyproject.toml"
PLATFORMS = ("aarch64-apple-darwin", "x86_64-pc-windows-msvc")


def main() -> int:
    failed = False
    for platform in PLATFORMS:
        command = [sys.executable, "-m", "uv", "pip", "compile", str(PROJECT), "--extra", "test"]
        command += ["--python-platform", platform, "--python", sys.executable]
        command += ["--only-binary", ":all:", "--no-header", "--no-annotate"]
        variables = os.environ | {"MACOSX_DEPLOYMENT_TARGET": "14.0"}
        done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        found = done.stderr if done.returncode else f"{len(done.stdout.splitlines())} wheels"
        print(f"{platform}: {found}")
        failed |= done.returncode != 0
    return failed


if __name__ == "__main__":
    sys.exit(main())
