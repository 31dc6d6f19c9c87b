"""The path of the module that is generated for a plan or a library."""

lazy from unicodedata import normalize

lazy from planc.config import Config
lazy from planc.emit.unicode_identifiers import is_identifier_character, short_hash

_RESERVED_MODULES = frozenset({"__init__", "__main__", "conftest"})
"""Module names that are special to Python or pytest."""


def output_path(config: Config, plan: str, *, library: bool = False) -> str:
    """Return a module's path, such as generated/consensus/test_first.py (first.py for a
    library).
    """
    inner = plan.removeprefix(config.plans + "/")
    folder, _, name = inner.rpartition("/")
    # pytest would read brackets and `::` in a path as a test selector.
    folder = folder.translate({ord(each): "_" for each in "[]:"})
    base_name = name.removesuffix(".plan")
    stem = _stem(base_name) if base_name.isascii() else _unicode_stem(base_name)
    if library:
        module = (
            f"{stem}_.py" if stem in _RESERVED_MODULES or stem.startswith("test_") else f"{stem}.py"
        )
    else:
        module = f"test_{stem}.py"
    return "/".join(part for part in (config.generated, folder, module) if part)


def _stem(name: str) -> str:
    return "".join(each if each.isalnum() else "_" for each in name) or "plan"


def _unicode_stem(name: str) -> str:
    letters = "".join(
        each if is_identifier_character(each) else "_" for each in normalize("NFKC", name)
    )
    return letters if letters.strip("_") else f"plan_{short_hash(name)}"
