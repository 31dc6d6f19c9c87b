"""A node must serve again after a failed sync only if it has started on a working disk."""

from types import SimpleNamespace

import pytest

from planc_runtime.engine.recovery.circumstances import syncs_in_doubt


def fault(kind, end, node="n1"):
    nodes = [SimpleNamespace(machine=node)]
    return SimpleNamespace(kind=kind, record=SimpleNamespace(end=end), nodes=nodes)


@pytest.mark.parametrize(
    ("others", "is_in_doubt"),
    [
        ([], True),
        ([fault("crash", 4)], True),
        ([fault("crash", 6)], False),
        ([fault("crash", 6, "n2")], True),
        ([fault("pause", 6)], True),
        ([fault("crash", 6), fault("fail_fsync", 7)], True),
        ([fault("crash", 4), fault("lose_unsynced", 6)], False),
    ],
)
def test_only_a_start_after_the_last_failure_settles_it(others, is_in_doubt):
    nodes = [SimpleNamespace(machine="n1")]
    assert bool(syncs_in_doubt([fault("fail_fsync", 5), *others], nodes)) is is_in_doubt
