"""The commands behind `npm test` and `make check`, which a file of the project defines."""

import json
import re
from collections.abc import Iterable

RECIPE_FILES = {
    **dict.fromkeys(("npm", "npx", "yarn", "pnpm"), "package.json"),
    "make": "Makefile",
    "just": "justfile",
    "tox": "tox.ini",
}
_RULE = re.compile(r"^([\w.-]+) *:(?!=).*((?:\n[ \t].*)*)", re.MULTILINE)


def commands_of(path: str, data: bytes, targets: Iterable[str]) -> str:
    """Return the commands of some targets, without those that only prepare them."""
    try:
        if path.endswith(".json"):
            recipes = dict(json.loads(data)["scripts"])
        else:
            recipes = dict(_RULE.findall(data.decode()))
    except ValueError, KeyError, TypeError:
        return ""
    return "\n".join(str(recipes[each]) for each in targets if each in recipes)
