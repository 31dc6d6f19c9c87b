"""The job of an earlier write is no effect that a replay with made-up values must repeat."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc.init.recorded_plan.made_up_replay import MadeUpReplay
from planc.init.recorded_plan.running_stack import Touch

PRICE, SHIPMENT = Touch("prices", "ADDED", ""), Touch("shipments", "ADDED", "")


@pytest.mark.parametrize(
    ("when_idle", "is_kept"), [({PRICE}, False), ({PRICE, SHIPMENT}, True)], ids=["job", "own"]
)
def test_a_value_is_kept_only_for_the_effect_of_its_own_request(when_idle, is_kept):
    page = SimpleNamespace(status=200, json=None)
    request = SimpleNamespace(page=page, effect=frozenset({PRICE, SHIPMENT}))
    refusal = SimpleNamespace(page=page, is_denial=False)
    player, values = Mock(), Mock()
    values.made_up_in.return_value = {}
    player.send.return_value = None
    player.effect_since.return_value = frozenset(when_idle)

    def send_as_before(request, _before):
        _, kept = values.choose.call_args.args
        return refusal if SHIPMENT in request.effect and not kept else None

    player.send_as_before = send_as_before
    replay = MadeUpReplay(Mock(), player, values, start=Mock())

    assert (
        replay._replay(
            request, {"tea": [SimpleNamespace(name="sku", is_choice=False, spelling="")]}, ["tea"]
        )
        is None
    )
    assert values.keep.called == is_kept
