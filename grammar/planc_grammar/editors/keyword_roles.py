"""Classification of keywords by role, for highlighters that do not parse.

Keywords are contextual: `rate` is a workload setting and also a valid name. A pattern-based
highlighter has to guess, and the role tells it whether a keyword starts a line or appears in the
middle of one.
"""

from functools import cache

from planc_grammar.editors.grammar_model import (
    Choice,
    Literal,
    Reference,
    Repeat,
    entries,
    first_words,
    literals,
    parts_of,
    read_rules,
)

CONSTANTS = ("false", "none", "others", "true")
OPERATORS = ("and", "contains", "else", "if", "in", "matches", "not", "or", "then")


@cache
def words() -> dict[str, list[str]]:
    """Return the sorted keywords of each role. Each keyword has one role.

    Declarations start a top-level line, settings start a line in a block, and faults and statements
    start a line in a scenario. Words such as `within` and `of` are connectives.
    """
    assigned = {*CONSTANTS, *OPERATORS}
    declarations = first_words("item") - assigned
    assigned |= declarations
    faults = first_words("fault_words") - assigned
    assigned |= faults
    statements = first_words("statement") - assigned
    assigned |= statements
    settings = frozenset().union(*map(first_words, _blocks())) - assigned
    assigned |= settings
    return {
        "declarations": sorted(declarations),
        "settings": sorted(settings),
        "statements": sorted(statements),
        "faults": sorted(faults),
        "connectives": sorted(all_words() - assigned),
        "operators": sorted(OPERATORS),
        "constants": sorted(CONSTANTS),
    }


def _blocks() -> set[str]:
    """Return the names of the rules for block entries."""
    return {*entries(part) for rule in read_rules().values() for part in rule.alternatives}


@cache
def all_words() -> frozenset[str]:
    """Return every keyword of the grammar."""
    return frozenset(
        text
        for rule in read_rules().values()
        for part in rule.alternatives
        for text in literals(part)
        if text.isalpha()
    )


@cache
def inner_words() -> frozenset[str]:
    """Return the keywords that can appear in the middle of a line."""
    line_rules = _line_start_rules()
    found: set[str] = set()
    for rule in read_rules().values():
        for part in rule.alternatives:
            texts = [text for text in literals(part) if text.isalpha()]
            is_first = rule.name in line_rules and isinstance(parts_of(part)[0], Literal)
            found.update(texts[1:] if is_first else texts)
    return frozenset(found)


def _line_start_rules() -> set[str]:
    """Return the rules whose alternatives are all entries of a block or of the file."""
    found: set[str] = set()
    pending = {*_blocks(), "item"}
    while pending:
        name = pending.pop()
        found.add(name)
        direct = [
            each.rule for each in read_rules()[name].alternatives if isinstance(each, Reference)
        ]
        pending.update(set(direct) - found)
    # Faults and calls start a line too, but through a wrapper rule.
    return found | {"fault_words", "call"}


@cache
def last_words() -> frozenset[str]:
    """Return the keywords that can end a statement, as in `is lost` or `200 steps`."""
    found: set[str] = set()
    for rule in read_rules().values():
        for part in rule.alternatives:
            last = parts_of(part)[-1]
            # A trailing optional choice, as in `heal ["all" | targets]`.
            optional = isinstance(last, Repeat) and isinstance(last.part, Choice)
            if isinstance(last, Literal) or optional:
                found.update(literals(last))
    return frozenset(text for text in found if text.isalpha())
