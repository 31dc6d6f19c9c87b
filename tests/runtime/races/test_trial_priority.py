"""The order in which pairs get the limited number of further trials."""

from unittest.mock import Mock

from planc_runtime.races.record.trials import Method, Rank, Round, Trial
from planc_runtime.races.search.search import Search


def test_a_pair_with_a_writing_get_waits_only_in_the_further_round():
    search = Search(Mock(), Mock(), Mock())
    post, get = Mock(is_writing_get=False), Mock(is_writing_get=True)

    def priority(entries, round, turn):
        return search.priority(Mock(entries=entries), Trial(Method.HOLD, Rank(round, turn=turn)))

    assert priority([post, post], Round.FURTHER, 9) < priority([post, get], Round.FURTHER, 0)
    assert priority([post, post], Round.SECOND, 9) > priority([post, get], Round.SECOND, 0)
