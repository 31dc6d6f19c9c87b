"""Wording check for `make check`: reports each term of terms.toml in the tracked files."""

import re
import subprocess
import sys
import tomllib
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[3]
RULES = tomllib.loads(Path(__file__).with_name("terms.toml").read_text(encoding="utf-8"))
STORED = re.compile(r"""(["'`])(?:{})\1""".format("|".join(RULES["stored"])))
WORD_BREAK = re.compile(r"_|(?<=[a-z])(?=[A-Z])")


@cache
def terms(is_local):
    """Return one pattern for all terms, and the replacement of each of its groups."""
    table = RULES["terms"] | (RULES["local"]["terms"] if is_local else {})
    groups = "|".join(f"(?P<t{n}>{term})" for n, term in enumerate(table)).replace(" ", r"\s+")
    return re.compile(rf"\b(?:{groups})\b"), list(table.values())


def findings(text, name=""):
    """Yield the line, the term and its replacement. Identifiers are split into words."""
    pattern, replacements = terms(name.startswith(tuple(RULES["local"]["folders"])))
    words = WORD_BREAK.sub(" ", STORED.sub("''", f"{name} {text}")).lower()
    for match in pattern.finditer(words):
        line = words.count("\n", 0, match.start()) + 1
        yield line, " ".join(match[0].split()), replacements[int(match.lastgroup[1:])]


def main(paths):
    listed = subprocess.check_output(["git", "ls-files", "-z", *paths], cwd=ROOT, text=True)
    count = 0
    for name in filter(None, listed.split("\0")):
        if any(fnmatch(name, pattern) for pattern in RULES["exempt"]):
            continue
        content = (ROOT / name).read_bytes() if (ROOT / name).is_file() else b""
        text = "" if b"\0" in content else content.decode(errors="replace")
        for line, term, replacement in findings(text, name):
            print(f"{name}:{line}: instead of `{term}`, write: {replacement}")
            count += 1
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
