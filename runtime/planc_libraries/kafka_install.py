"""Installer of a Kafka server from Maven Central: `python -m planc_libraries.kafka_install`.

Neither Debian nor conda-forge has Kafka. This puts its jars into the Python environment, together
with a minimal `kafka-run-class.sh` in place of that of Apache's archive.
"""

import argparse
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from planc_host.program_lookup import install_package

VERSION = "4.1.1"
_DEPENDENCY = (
    "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>"
)
_POM = """<project><modelVersion>4.0.0</modelVersion>
<groupId>planc</groupId><artifactId>kafka</artifactId><version>1</version>
<dependencies>{}</dependencies></project>
"""
_LAUNCHER = """#!/bin/sh
exec java $KAFKA_HEAP_OPTS $KAFKA_JVM_PERFORMANCE_OPTS $KAFKA_OPTS \\
    -Dorg.slf4j.simpleLogger.showDateTime=true \\
    -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS \\
    -cp {jars} "$@"
"""


class InstallError(Exception):
    """The installation failed. The message says what to do."""


def install(prefix: Path, version: str) -> Path:
    """Install one version under a prefix, and return the launcher. A failure changes nothing."""
    if not re.fullmatch(r"\d+\.\d+\.\d+", version):
        raise InstallError(f"`{version}` is not a version of Kafka, such as {VERSION}")
    if (maven := shutil.which("mvn")) is None:
        raise InstallError(f"Maven is not installed: `{install_package('maven')}`")
    jars, launcher = prefix / "share" / f"kafka-{version}", prefix / "bin" / "kafka-run-class.sh"
    for folder in (jars.parent, launcher.parent):
        folder.mkdir(parents=True, exist_ok=True)
    if not jars.is_dir():
        with tempfile.TemporaryDirectory(dir=jars.parent) as work:
            _download(maven, version, Path(work)).rename(jars)
    launcher.write_text(_LAUNCHER.format(jars=shlex.quote(f"{jars}/*")), "utf-8")
    launcher.chmod(0o755)
    return launcher


def _download(maven: str, version: str, work: Path) -> Path:
    artifacts = ("org.apache.kafka", "kafka_2.13", version), ("org.slf4j", "slf4j-simple", "1.7.36")
    pom = _POM.format("".join(_DEPENDENCY.format(*each) for each in artifacts))
    (work / "pom.xml").write_text(pom, "utf-8")
    command = [maven, "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=jars"]
    if subprocess.run(command, cwd=work, check=False).returncode:
        raise InstallError(f"Maven could not fetch Kafka {version}; its output is above")
    return work / "jars"


def main() -> None:
    parser = argparse.ArgumentParser(
        "python -m planc_libraries.kafka_install",
        description="Install a Kafka server from Maven Central.",
    )
    parser.add_argument("--version", default=VERSION, help="default: %(default)s")
    parser.add_argument("--prefix", type=Path, default=sys.prefix, help="default: %(default)s")
    given = parser.parse_args()
    try:
        print(f"installed {install(given.prefix.absolute(), given.version)}")
    except InstallError as error:
        sys.exit(f"error: {error}")
    except OSError as error:
        sys.exit(f"error: {error}\nhelp: choose a `--prefix` and put its `bin` on the PATH")


if __name__ == "__main__":
    main()
