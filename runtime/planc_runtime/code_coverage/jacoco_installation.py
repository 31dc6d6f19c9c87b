"""Lookup of JaCoCo's agent and command line tool, and of the packages that they should measure."""

import os
import posixpath
import re
from functools import lru_cache
from pathlib import Path

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.source_languages import Language

HOME_VARIABLE = "JACOCO_HOME"
INSTALL = (
    "download it with `mvn dependency:get -Dartifact=org.jacoco:org.jacoco.agent:0.8.16:jar:runtime"
    " && mvn dependency:get -Dartifact=org.jacoco:org.jacoco.cli:0.8.16:jar:nodeps`, or set "
    f"{HOME_VARIABLE} to the folder of its distribution"
)
_PACKAGE = re.compile(rb"^(?:\xef\xbb\xbf)?[ \t]*package[ \t]+([\w.]+)", re.MULTILINE)


def find_agent() -> Path | None:
    return _find("agent", "runtime")


def find_cli() -> Path | None:
    return _find("cli", "nodeps")


def _find(part: str, classifier: str) -> Path | None:
    artifact = f"org.jacoco.{part}"
    jar = f"{artifact}-*-{classifier}.jar"
    if home := os.environ.get(HOME_VARIABLE):
        places = [
            (Path(home), each) for each in (f"lib/jacoco{part}.jar", f"jacoco{part}.jar", jar)
        ]
    else:
        places = [
            (Path.home(), f".m2/repository/org/jacoco/{artifact}/*/{jar}"),
            (Path.home(), f".gradle/caches/modules-2/files-2.1/org.jacoco/{artifact}/*/*/{jar}"),
        ]
    found = (path.absolute() for folder, pattern in places for path in folder.glob(pattern))
    return max(found, key=lambda e: list(map(int, re.findall(r"\d+", e.name))), default=None)


@lru_cache(maxsize=1)
def sources_of(tree: SourceTree) -> dict[tuple[str, str], list[str]]:
    """Return the source files by their declared package, such as `com/acme`, and file name.

    Kotlin does not require the folders to follow the packages.
    """
    found: dict[tuple[str, str], list[str]] = {}
    for path in tree.files_in(Language.JAVA):
        declared = _PACKAGE.search(tree.data(path))
        package = declared[1].decode().replace(".", "/") if declared else ""
        found.setdefault((package, posixpath.basename(path)), []).append(path)
    return found


def class_patterns(tree: SourceTree) -> list[str]:
    """Return the agent's `includes`, so that it does not slow down third-party classes."""
    prefixes = sorted(
        {
            f"{package.replace('/', '.')}." if package else posixpath.splitext(name)[0]
            for package, name in sources_of(tree)
        }
    )
    outermost: list[str] = []
    for prefix in prefixes:
        if not outermost or not prefix.startswith(outermost[-1]):
            outermost.append(prefix)
    return [f"{prefix}*" for prefix in outermost]
