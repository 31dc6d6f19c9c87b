"""Inlining of styles, scripts and data, which makes each page self-contained and safe.

Data is embedded as base64-encoded JSON, so no text from a node or a plan can close its element or
open another. Large data is deflated to a third of its size or less. Small data is not, because
browsers inflate asynchronously and printing does not wait for that. The page's Content Security
Policy allows only the one script whose digest it names.
"""

import base64
import hashlib
import json
import zlib
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

SCRIPTS = (
    "theme.js",
    "page.js",
    "data.js",
    "scale.js",
    "draw.js",
    "lanes.js",
    "operations.js",
    "timeline.js",
    "logs.js",
    "messages.js",
    "scenario.js",
    "navigation.js",
    "main.js",
)
"""The scripts in page order. Each may use only those before it."""
COVERAGE_SCRIPTS = ("theme.js",)
PICTURES = {".png": "png", ".jpg": "jpeg", ".jpeg": "jpeg", ".webp": "webp", ".gif": "gif"}
"""The image formats that are embedded in a page."""
STYLES = ("page.css", "report.css", "races.css", "timeline.css", "print.css")


@cache
def script(names: tuple[str, ...]) -> str:
    """Return some scripts, concatenated in one private scope."""
    parts = "\n".join(_asset(name) for name in names)
    return f'(() => {{\n"use strict";\n{parts}\n}})();'


@cache
def style() -> str:
    return "\n".join(_asset(name) for name in STYLES)


@cache
def coverage_style() -> str:
    return "\n".join(_asset(name) for name in ("page.css", "coverage.css"))


@cache
def policy(names: tuple[str, ...]) -> str:
    """Return the Content-Security-Policy of a page with some scripts."""
    digest = base64.b64encode(hashlib.sha256(f"\n{script(names)}\n".encode()).digest()).decode()
    return (
        f"default-src 'none'; script-src 'sha256-{digest}'; style-src 'unsafe-inline';"
        " img-src data:;"
        " base-uri 'none'; form-action 'none'"
    )


def embedded(picture: Path) -> str:
    """Return an image as a data URL."""
    kind = PICTURES[picture.suffix.lower()]
    return f"data:image/{kind};base64,{base64.b64encode(picture.read_bytes()).decode()}"


MAX_UNCOMPRESSED_BYTES = 256 * 1024
"""The JSON size in bytes up to which data is not deflated."""


def packed(data: Any) -> str:
    """Return data as a base64 string."""
    text = json.dumps(data, ensure_ascii=False, separators=(",", ":"), allow_nan=False)
    plain = text.encode("utf-8", "replace")
    return base64.b64encode(
        plain if len(plain) <= MAX_UNCOMPRESSED_BYTES else zlib.compress(plain, 6)
    ).decode()


def _asset(name: str) -> str:
    return (files("planc_runtime.report") / "assets" / name).read_text(encoding="utf-8").strip()
