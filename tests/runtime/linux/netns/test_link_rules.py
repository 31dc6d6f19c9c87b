"""Rules on a link are combined, and healing a fault removes only its own rule."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.interfaces.fault_rules import LinkRule, combine_link_rules
from planc_runtime.linux.netns.link_faults import describe_arrivals
from planc_runtime.linux.netns.link_rule_merging import ActiveLinkRules, shape_of

PAIR = ("a", "b")
PAIRS = frozenset({PAIR})
chances = st.sampled_from([0.0, 0.05, 0.3, 1.0])
rules = st.builds(
    LinkRule,
    cut=st.booleans(),
    refuse=st.booleans(),
    delay=chances,
    jitter=chances,
    loss=chances,
    duplicate=chances,
    reorder=chances,
    corrupt=chances,
    rate=st.sampled_from([None, 1e4, 1e6]),
)


def test_overlapping_rules_add_up() -> None:
    first = LinkRule(cut=True, lets_connect=True, delay=1.0, loss=0.5, rate=1e6)
    second = LinkRule(cut=True, delay=2.0, loss=0.5, rate=1e4)
    both = LinkRule(cut=True, delay=3.0, loss=0.75, rate=1e4)
    assert combine_link_rules([first, second]) == both
    assert combine_link_rules([first, LinkRule()]) == first


@given(st.lists(rules, min_size=1, max_size=4), st.randoms())
def test_healing_in_any_order_ends_clean(held: list[LinkRule], random: object) -> None:
    book = ActiveLinkRules()
    for rule in held:
        book.add(PAIRS, rule)
    order = list(held)
    random.shuffle(order)  # type: ignore[attr-defined]
    for rule in order:
        before, now = book.remove(PAIRS, rule)[PAIR]
        assert before.cut >= now.cut
    assert book.of(PAIR) == LinkRule()


def test_two_equal_rules_are_two() -> None:
    book = ActiveLinkRules()
    first, second = LinkRule(cut=True), LinkRule(cut=True)
    book.add(PAIRS, first)
    book.add(PAIRS, second)
    assert book.remove(PAIRS, first)[PAIR][1].cut
    assert not book.remove(PAIRS, second)[PAIR][1].cut


def test_a_cut_is_no_work_for_the_switch() -> None:
    assert shape_of(LinkRule(cut=True, refuse=True)) is None
    assert shape_of(LinkRule(delay=0.02, rate=8e6)) == {"delay": 0.02, "rate": 8e6}


@pytest.mark.parametrize(
    ("sent", "lost", "reported"),
    [
        (4, 0, "4 probes arrived"),
        (1, 0, "1 probe arrived"),
        (2, 2, "0 probes arrived"),
        (0, 0, "no probe was sent, because other faults are active"),
    ],
)
def test_the_evidence_of_a_heal_describes_the_probes(sent: int, lost: int, reported: str) -> None:
    assert describe_arrivals(sent, lost) == reported
