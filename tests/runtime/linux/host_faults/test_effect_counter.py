"""Effects are counted exactly once, regardless of how incarnations exit."""

from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.linux.host_faults.effect_counter import EffectCounter

counts = st.integers(0, 100)


def test_a_node_that_dies_of_its_fault_is_counted_once() -> None:
    """The response to the injection and the final counters of the incarnation arrive together."""
    meter = EffectCounter()
    meter.begin({"first": {"seen": 88, "failed": 1}}, "first", {"seen": 87, "failed": 0})
    met = meter.end({"first": {"seen": 88, "failed": 1}}, None, None)
    assert met == {"seen": 1, "failed": 1}


@given(st.lists(st.tuples(counts, counts, counts), min_size=1, max_size=4), st.data())
def test_every_call_counts_once(
    incarnations: list[tuple[int, int, int]], data: st.DataObject
) -> None:
    """Each incarnation makes some calls before, during and after the fault.

    The fault starts in one incarnation and is healed in another, and either may have exited by
    then.
    """
    first = data.draw(st.integers(0, len(incarnations) - 1))
    last = data.draw(st.integers(first, len(incarnations) - 1))
    whole = [sum(incarnation) for incarnation in incarnations]
    ended = [{n: {"seen": whole[n]} for n in range(at + data.draw(st.booleans()))}
             for at in (first, last)]  # fmt: skip

    meter = EffectCounter()
    meter.begin(ended[0], first, {"seen": incarnations[first][0]})
    met = meter.end(ended[1], last, {"seen": sum(incarnations[last][:2])})
    before = sum(whole[:first]) + incarnations[first][0]
    assert met["seen"] == sum(whole[:last]) + sum(incarnations[last][:2]) - before
