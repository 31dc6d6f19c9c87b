"""Compilation of the JVM agent that lets JaCoCo save its data before a crash."""

import subprocess
import tempfile
import zipfile
from contextlib import suppress
from pathlib import Path

from planc_formats.git_blob_hashes import blob_hash
from planc_host.program_lookup import on_path
from planc_runtime.backend_support.launch.node_coverage import STARTUP

_CLASS = "PlancSaveOnRequest"
_TIMEOUT = 120.0


def build_hook(cache: Path) -> Path | None:
    """Return the agent's jar, which is built once. Without a JDK there is none."""
    source = STARTUP / f"{_CLASS}.java"
    jar = cache / f"jvm-hook-{blob_hash(source.read_bytes())[:12]}.jar"
    if not jar.is_file() and (javac := on_path("javac")) is not None:
        with suppress(OSError, subprocess.SubprocessError):
            _build(javac, source, jar)
    return jar if jar.is_file() else None


def _build(javac: Path, source: Path, jar: Path) -> None:
    jar.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=jar.parent) as scratch:
        command = [str(javac), "-source", "8", "-target", "8", "-d", scratch, str(source)]
        subprocess.run(command, check=True, capture_output=True, timeout=_TIMEOUT)
        with zipfile.ZipFile(Path(scratch, jar.name), "w") as archive:
            archive.writestr("META-INF/MANIFEST.MF", f"Premain-Class: {_CLASS}\n")
            archive.write(Path(scratch, f"{_CLASS}.class"), f"{_CLASS}.class")
        Path(scratch, jar.name).replace(jar)
