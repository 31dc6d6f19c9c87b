"""Selection of the gates that one shard of a run can decide."""

from planc_vocabulary.severities import SEVERITIES
lazy from planc.config.schema import Gates

_WITHOUT_TOLERANCE = {
    **dict.fromkeys(("success_rate", "total_success_rate", *SEVERITIES), 1.0),
    **dict.fromkeys(("inconclusive_rate", "total_inconclusive_rate", "unavailable_rate"), 0.0),
}


def without_tolerance(config: Gates) -> Gates:
    """Return the gates that fail for the whole run if they fail for any part of it."""
    kept = {
        name: rate for name, rate in _WITHOUT_TOLERANCE.items() if getattr(config, name) == rate
    }
    return type(config)().model_copy(update=kept)
