"""The names on the checklist of `planc show`, and what `planc explain` says about each."""

from collections.abc import Iterator, Mapping
from enum import StrEnum
from typing import NamedTuple

from planc.manual.pages import section_at
from planc_vocabulary import excuses
from planc_vocabulary.additions import ADDITIONS
from planc_vocabulary.definitions import DEFINITIONS
from planc_vocabulary.implied_checks import IMPLIED_CHECKS
from planc_vocabulary.recovery_exemptions import EXEMPTIONS
from planc_vocabulary.verdict_tags import VERDICT_TAGS, VerdictTag, verdict_tags_among


class Role(StrEnum):
    """The first word of a line."""

    CHECKS = "checks"
    REQUIRES = "requires"
    RUNS = "runs"
    ADDS = "adds"
    TAG = "tag"
    EXEMPTS = "exempts"


class ChecklistEntry(NamedTuple):
    role: Role
    name: str
    """A name that `planc explain` knows."""
    detail: str

    @property
    def text(self) -> str:
        return f"{self.name}: {self.detail}"


class Term(NamedTuple):
    name: str
    text: str
    page: str


NESTED_CHECK = Term(
    "nested check",
    "A check that the timeline does not draw, as in `steps`, a `fault` or the flow of a client. "
    "It counts like a line of the scenario.",
    "meaning.md#blocks",
)
ALLOWED_EXIT = Term(
    "allowed exit",
    "A node may exit if its service or its scenario is `mortal`, if its policy restarts it, or "
    "under a fault that can kill it, such as a full disk. `mortal` also allows a crash loop.",
    "services.md",
)
KNOWN_BUG = Term(
    "known bug",
    "A scenario or a check with `xfail` is expected to fail, and fails the run once it passes.",
    "README.md",
)
ALLOWED_HARM = Term(
    "allowed harm",
    "An `allow` in `explore together` accepts one kind of finding for one call.",
    "statements.md#explore-together",
)
IDLE_FAULTS = Term(
    "idle faults",
    "With `allow idle-faults`, a scenario can pass although a fault had no effect.",
    "faults.md",
)
ALLOWED_STOPS = Term(excuses.ALLOWED_STOPS.name, excuses.ALLOWED_STOPS.rule, "excuses.md")
SESSION_EXPIRY = Term(excuses.SESSION_EXPIRY.name, excuses.SESSION_EXPIRY.rule, "excuses.md")
LESS_STRESS = Term(
    "no stress",
    "`stress off` removes the stress run. On a system that planc has not started, that run needs "
    "`stress on`.",
    "passes.md#the-stress-run",
)
SKIPPED_BACKEND = Term(
    "skipped backend",
    "`only on` and `skip on` keep a scenario from running on some backends.",
    "README.md",
)


def all_terms() -> Iterator[Term]:
    yield from (NESTED_CHECK, ALLOWED_EXIT, KNOWN_BUG, ALLOWED_HARM)
    yield from (IDLE_FAULTS, LESS_STRESS, SKIPPED_BACKEND)
    for check in IMPLIED_CHECKS:
        otherwise = "fails" if check.can_fail else "is inconclusive"
        text = f"planc checks this by itself: {check.rule}. Otherwise the scenario {otherwise}."
        yield Term(check.name, text, check.page)
    for added in ADDITIONS:
        text = f"planc adds these requests where needed: {added.description}."
        yield Term(f"{added.kind}s", text, "passes.md#how-planc-gathers-evidence")
    for each in _lenient_rules():
        if definition := DEFINITIONS.get(each.name):
            text = f"{each.text} This is part of the definition of {definition.word}."
            yield Term(each.name, text, definition.section)
    yield from excuse_terms()
    yield from _terms_of_tags(VERDICT_TAGS)


def excuse_terms() -> Iterator[Term]:
    """Yield the rules that let a line pass, and that follow from no word of the plan."""
    return (each for each in _lenient_rules() if each.name not in DEFINITIONS)


def _lenient_rules() -> Iterator[Term]:
    for excuse in excuses.EXCUSES:
        text = f"{excuse.rule} A stricter test uses {excuse.stricter}."
        yield Term(excuse.name, text, "excuses.md")
    for each in EXEMPTIONS:
        text = f"{each.condition} The check of the recovery then leaves out {each.scope}."
        yield Term(each.name, text, "recovery.md#when-recovery-is-not-checked")


def _terms_of_tags(tags: Mapping[str, VerdictTag]) -> Iterator[Term]:
    for name, tag in tags.items():
        yield Term(name, f"With `tags {name}`, {tag.effect}.", tag.page)


def name_in(line: str) -> str:
    """Return the name in a line of the checklist, or in a phrase such as `tags in-rounds`."""
    words = line.partition(":")[0].split()
    has_role = len(words) > 1 and words[0] in (*Role, "tags")
    return " ".join(words[has_role:])


def explain_term(name: str) -> str:
    """Return a paragraph of Markdown, or "" for an unknown name."""
    terms = (*all_terms(), *_terms_of_tags(verdict_tags_among([name])))
    found = next((each for each in terms if each.name in (name, f"{name}s")), None)
    if found is None:
        return ""
    section = section_at(f"reference/{found.page}")
    return f"{found.text} See `planc explain {section.address}`.\n" if section else found.text
