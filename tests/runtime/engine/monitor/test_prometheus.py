"""Tests of the selection of samples from Prometheus pages, and of malformed pages."""

import random
from math import inf
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from prometheus_client import CollectorRegistry, Counter, Histogram, Summary, generate_latest
from prometheus_client.openmetrics import exposition as openmetrics

from planc_runtime.engine.monitor.prometheus_parser import (
    InvalidMetrics,
    has_metric,
    sample_sum,
    series,
)

PAGE = """
# HELP http_requests_total The total number of HTTP requests.
# TYPE http_requests_total counter
http_requests_total{method="post",code="200"} 1027 1395066363000
http_requests_total{method="post",code="400"}    3 1395066363000
# Escaping in label values:
msdos_file_access_time_seconds{path="C:\\\\FILE.TXT",error="Cannot find:\\n\\"F {1}, x\\""} 1.5e9
metric_without_timestamp_and_labels 12.47
something_weird{problem="division by zero"} +Inf -3982045
# TYPE rpc_duration_seconds histogram
rpc_duration_seconds_bucket{le="0.05",} 24054
rpc_duration_seconds_bucket{le="+Inf"} 144320
rpc_duration_seconds_count 144320
# TYPE old_counter counter
old_counter 7
"""


@pytest.mark.parametrize(
    ("wanted", "value"),
    [
        ("http_requests_total", 1030),
        ('http_requests_total{code="400"}', 3),
        ('http_requests_total{code="200",method="post"}', 1027),
        ('http_requests_total{code="500"}', None),
        ("http_requests", None),
        ("metric_without_timestamp_and_labels", 12.47),
        ("something_weird", inf),
        ('msdos_file_access_time_seconds{error="Cannot find:\\n\\"F {1}, x\\""}', 1.5e9),
        ('rpc_duration_seconds_bucket{le="+Inf"}', 144320),
        ("rpc_duration_seconds_count", 144320),
        ("old_counter", 7),
        ('old_counter{tenant=""}', 7),
        ('http_requests_total{code=""}', None),
        ('rpc_duration_seconds_bucket{le="5e-2"}', 24054),
    ],
)
def test_sample_sums(wanted: str, value: float | None) -> None:
    assert sample_sum(PAGE, wanted) == value


@pytest.mark.parametrize("wanted", ["", "3", "rpc_bucket{le=}", "a b", 'a{b="c"', "a{b}c"])
def test_an_invalid_metric_name_is_rejected(wanted: str) -> None:
    with pytest.raises(InvalidMetrics):
        sample_sum(PAGE, wanted)


def test_a_page_is_read_as_far_as_a_metric_needs_it() -> None:
    page = 'a 1\nb{c="d" 2\nb_total 3\n'
    assert series(page, "a") == {(): 1}
    with pytest.raises(InvalidMetrics, match="text format"):
        series(page, "b")
    assert has_metric(page, "b_total")
    assert not has_metric(page, "b_tot")


NAMES = st.from_regex(r"[a-zA-Z_][a-zA-Z0-9_]{0,5}", fullmatch=True)
TEXTS = st.text(st.characters(exclude_categories=["Cs", "Cc"]) | st.just("\n"), max_size=8)
SERIES = st.tuples(NAMES, st.dictionaries(NAMES, TEXTS, max_size=3), st.integers(0, 99))


def without_empty(labels: dict[str, str]) -> tuple[tuple[str, str], ...]:
    return tuple(sorted(pair for pair in labels.items() if pair[1]))


@given(st.lists(SERIES, min_size=1, max_size=5))
@settings(deadline=None)
def test_valid_samples_round_trip(
    written: list[tuple[str, dict[str, str], int]],
) -> None:
    def escaped(text: str) -> str:
        return text.replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')

    lines = []
    for name, labels, value in written:
        inner = ",".join(f'{label}="{escaped(text)}"' for label, text in labels.items())
        lines.append(f"{name}{{{inner}}} {value!r}" if labels else f"{name} {value!r}")
    page = "".join(f"{line}\n" for line in lines)
    for name, labels, _ in written:
        wanted = without_empty(labels)
        same = [v for n, other, v in written if (n, without_empty(other)) == (name, wanted)]
        assert series(page, name)[wanted] == sum(same)
        chosen = [
            v
            for n, other, v in written
            if n == name and all(other.get(k, "") == text for k, text in labels.items())
        ]
        assert sum(series(page, name, labels).values()) == sum(chosen)


def test_nan_is_left_out_of_a_sum() -> None:
    assert sample_sum('a{b="1"} NaN\na{b="2"} 3\n', "a") == 3
    with pytest.raises(InvalidMetrics, match="no observation"):
        sample_sum("a NaN\n", "a")


def test_a_quoted_name_is_a_name() -> None:
    assert series('{"http.requests",code="200"} 3\n', "http.requests") == {(("code", "200"),): 3}


@pytest.mark.parametrize("expose", [generate_latest, openmetrics.generate_latest])
@pytest.mark.parametrize("seed", range(10))
def test_a_page_of_prometheus_client_says_what_the_service_counted(expose: Any, seed: int) -> None:
    rng, registry = random.Random(seed), CollectorRegistry()
    labels = ["tenant", "path"]
    counter = Counter("requests", "requests_total 5", labels, registry=registry)
    histogram = Histogram("wait", "", labels, buckets=[1, 2.5, 1e6], registry=registry)
    summary = Summary("size", "a\nb", labels, registry=registry)
    texts = ["", "a", 'a"b', "a\\", "a\\n", "a\nb", "}", " # {x} 1", "a,b=", " a ", "é\u2028", "\r"]
    events = [(rng.choice(texts), rng.choice(texts), rng.choice([0, 1, 2, 7e6])) for _ in range(40)]
    for tenant, path, amount in events:
        counter.labels(tenant, path).inc(amount, exemplar={"trace": "x"})
        histogram.labels(tenant, path).observe(amount)
        summary.labels(tenant, path).observe(amount)
    page = expose(registry).decode()
    for tenant in rng.sample(texts, 3):
        amounts = [amount for owner, _, amount in events if owner == tenant]
        for name, more, truth in (
            ("requests_total", {}, sum(amounts)),
            ("size_sum", {}, sum(amounts)),
            ("wait_count", {}, len(amounts)),
            ("wait_bucket", {"le": "1"}, sum(amount <= 1 for amount in amounts)),
            ("wait_bucket", {"le": "+Inf"}, len(amounts)),
        ):
            assert sum(series(page, name, {"tenant": tenant, **more}).values()) == truth
