"""The reads after an incident are compared before other writes can change their cache."""

import asyncio
from unittest.mock import AsyncMock, Mock

from planc_runtime.races.incident_trials import IncidentTrials


def test_the_other_writes_follow_the_comparison_and_their_failure_counts():
    trials, steps, failure = object.__new__(IncidentTrials), AsyncMock(), Mock()
    trials._runner = Mock(is_patient=False, invariants=Mock(checks=[]))
    trials._incidents = Mock(precedents=set())
    trials._judge, trials._view_of = AsyncMock(return_value=[]), AsyncMock(return_value={})
    trials._await_recovery, trials._restart_all = AsyncMock(return_value=None), AsyncMock()
    trials._judge_reads, other = steps.compare, Mock(_await_recovery=steps.other_write)
    steps.compare.return_value, steps.other_write.return_value = [], failure
    trials._running = []

    alarms = asyncio.run(trials._judge_and_recover(Mock(), [], {}, [other]))

    assert [name for name, *_ in steps.mock_calls] == ["compare", "other_write"]
    assert alarms == [failure]
