"""A stored excuse carries its own text, so it needs no row in the table."""

from planc_runtime.results.summary import ScenarioSummary, excuse_lines


def test_a_summary_may_name_an_unknown_excuse() -> None:
    excuse = {"name": "short outage", "count": 1, "text": "1 outage counted as no downtime"}
    stored = {"plan": "", "source": "", "title": "", "test": "", "excuses": [excuse]}

    summary = ScenarioSummary.model_validate(stored | {"verdict": "passed"})

    assert list(excuse_lines(summary)) == [excuse["text"]]
