"""Table of the metrics that a plan can assert on, such as latency and throughput.

The grammar, the compiler, its tools, the controls and the engine read these rows instead of naming
measures. A new measure needs a row here and a function in `planc_runtime.checkers.measures` that is
registered under the row's name.
"""

from dataclasses import KW_ONLY, dataclass
from typing import Literal

MeasureType = Literal["duration", "rate", "bandwidth", "percent", "size", "number", "any"]

PERCENTILE = "pNN"
"""The placeholder in a form for a percentile such as `p99`."""
TARGET = "T"
"""The placeholder in a form for the nodes that are measured."""
STATISTICS = ("mean", "max")
"""The statistics that a form may offer in addition to percentiles."""
METRIC = "metric"
"""The measure of Prometheus metrics, the only one whose syntax is written in the grammar."""

_UNITS = {
    "duration": "s",
    "rate": "/s",
    "bandwidth": "bytes/s",
    "percent": "ratio",
    "size": "bytes",
}


@dataclass(frozen=True, slots=True)
class MeasureControls:
    """The negative controls that change a measure. Testing an upper limit requires one that raises
    the measure.
    """

    raised_by: tuple[str, ...] = ()
    lowered_by: tuple[str, ...] = ()
    regressed_by: tuple[str, ...] = ()
    """Controls that must break `not slower than baseline`."""
    exempt: str = ""
    """The reason why no control can change the measure."""


@dataclass(frozen=True, slots=True)
class MeasureDefinition:
    name: str
    """The value of `Measure.name` in the syntax tree and in the model."""
    form: str
    """The syntax: alternatives separated by ` | `, made of keywords, PERCENTILE and TARGET."""
    type: MeasureType
    meaning: str
    per_operation: bool = True
    """Whether `of OP` may follow."""
    of_nodes: bool = False
    """Whether it is sampled from the nodes while the scenario runs."""
    _: KW_ONLY
    controls: MeasureControls = MeasureControls()
    examples: tuple[str, ...] = ()
    """Expectations for the reference manual, without the keyword `expect`."""
    snippet: str = ""
    """An expectation that editors offer, with its placeholders in braces."""
    counts: str = ""
    """The unit of a measure of the type "number", such as "files"."""
    better: Literal["higher", "lower", ""] = ""
    """The direction of better service. It is empty for a measure that is not a service level."""
    has_trend: bool = True
    """Whether reports and gates look for regressions in that direction across runs."""
    signed: bool = False
    """Whether the value can be negative."""
    sub_second: bool = False
    """Whether typical limits are in milliseconds."""
    of_outages: bool = False
    """Whether it measures outages, which may last from the end of the load until the heal."""
    counts_served: bool = False
    """Whether it counts served requests. If it times them instead, planc's retry ends a wait."""
    of_data: bool = False
    """Whether it measures the age of data, so that no upper bound means data that stayed old."""
    needs_shared_history: bool = False
    """Whether it also needs the operations of other workloads on the same keys."""
    gauge: str = ""
    """The resource that the engine samples for it: "memory" or "files"."""
    variant_of: str = ""
    """A similar measure. `planc diff` reports a switch between the two as one edit."""
    at_most: str = ""
    """A measure that is never smaller, so that a lower limit on that one is weaker."""
    runtime_name: str = ""
    """The name in verdicts, if it differs from `name`."""
    function: str = ""
    """Its own function in `planc_runtime.api`. Without one, generated code calls `measure`."""

    @property
    def label(self) -> str:
        """The name that the runtime and its verdicts use."""
        return self.runtime_name or self.name

    @property
    def identifier(self) -> str:
        """The name under which a scenario lists the measure as a prerequisite."""
        return self.function or self.name.replace(" ", "_")

    @property
    def unit(self) -> str:
        """The unit of measured values. It is empty for a bare number."""
        return _UNITS.get(self.type, self.counts)

    @property
    def is_of_speed(self) -> bool:
        """Whether any other use of the host's CPUs may change it, so that its run must be alone.

        An outage lasts for seconds. A metric of the service may be a time or a rate.
        """
        return self.type in ("duration", "rate", "bandwidth", "any") and not self.of_outages

    @property
    def has_percentiles(self) -> bool:
        return PERCENTILE in self.form.split()

    @property
    def alternatives(self) -> dict[str, list[str]]:
        """The words of each alternative of the form, by the name of its grammar rule."""
        found = {}
        for words in map(str.split, self.form.split(" | ")):
            first = "percentile" if words[0] == PERCENTILE else words[0]
            suffix = [first] if first in ("percentile", *STATISTICS) else []
            found["_".join(["measured", *self.name.split(), *suffix])] = words
        return found


def with_statistics(name: str) -> str:
    """Return the form of a measure that takes a percentile, `mean` or `max`."""
    return " | ".join(f"{statistic} {name}" for statistic in (PERCENTILE, *STATISTICS))


_SUCCESS_CONTROLS = MeasureControls(
    ("false-successes",), ("error-responses", "no-recovery"), ("brownout",)
)
_FAILURE_CONTROLS = MeasureControls(("error-responses", "no-recovery"), ("false-successes",))
_NODE_METRIC_CONTROLS = MeasureControls(
    exempt="planc cannot change a node's resource usage or metrics from outside"
)

MEASURES: dict[str, MeasureDefinition] = {
    row.name: row
    for row in (
        MeasureDefinition(
            "latency", with_statistics("latency"), "duration",
            "the time from an operation's scheduled start until it was served",
            controls=MeasureControls(("late-responses",), regressed_by=("slowdown",)),
            examples=(
                "p99 latency of write on registers outside faults < 100ms",
                "mean latency < 20ms",
                "max latency after heal < 1s",
            ),
            snippet="p99 latency outside faults < {100ms}",
            better="lower", sub_second=True, function="latency",
        ),
        MeasureDefinition(
            "staleness", with_statistics("staleness"), "duration",
            "the time since the value that a read returned was overwritten",
            controls=MeasureControls(("stale-reads",)),
            examples=("max staleness of read outside faults < 500ms",),
            better="lower", of_data=True, needs_shared_history=True, function="staleness",
        ),
        MeasureDefinition(
            "delivery latency", with_statistics("delivery latency"), "duration",
            "the time from a write's scheduled start until a subscriber received it",
            controls=MeasureControls(("late-deliveries",)),
            examples=("p99 delivery latency outside faults < 200ms",),
            better="lower", sub_second=True, needs_shared_history=True,
        ),
        MeasureDefinition(
            "throughput", "throughput", "rate",
            "operations served per second, including those that were refused",
            controls=_SUCCESS_CONTROLS, examples=("throughput >= 90/s",),
            better="higher", function="throughput",
            counts_served=True,
        ),
        MeasureDefinition(
            "throughput in bytes", "throughput in bytes", "bandwidth",
            "bytes written and read per second, excluding keys and protocol overhead",
            controls=MeasureControls((), ("error-responses",), ("brownout",)),
            examples=("throughput in bytes of read >= 10MB/s",),
            better="higher", function="throughput_in_bytes",
            counts_served=True,
        ),
        MeasureDefinition(
            "goodput", "goodput", "rate", "successful operations per second",
            controls=_SUCCESS_CONTROLS, examples=("goodput within 5% of 100/s",),
            snippet="goodput >= {90/s}",
            better="higher", variant_of="throughput", at_most="throughput", function="goodput",
            counts_served=True,
        ),
        MeasureDefinition(
            "error rate", "error rate", "percent", "the share of operations not served",
            controls=_FAILURE_CONTROLS, examples=("error rate during faults < 10%",),
            snippet="error rate < {1%}", better="lower", function="error_rate",
            counts_served=True,
        ),
        MeasureDefinition(
            "availability", "availability", "percent", "the share of operations served",
            controls=_SUCCESS_CONTROLS, examples=("availability >= 95%",),
            snippet="availability >= {95%}",
            better="higher", function="availability",
            counts_served=True,
        ),
        MeasureDefinition(
            "availability over time", "availability over time", "percent",
            "the share of time that is not downtime, regardless of the number of operations",
            controls=_SUCCESS_CONTROLS, examples=("availability over time >= 99%",),
            snippet="availability over time >= {99%}", better="higher", has_trend=False,
            of_outages=True, variant_of="availability", function="availability_over_time",
            needs_shared_history=True,
        ),
        MeasureDefinition(
            "downtime", "downtime", "duration",
            "the total length of the outages, of all operations or of one kind",
            controls=_FAILURE_CONTROLS, examples=("downtime < 3s",),
            better="lower", of_outages=True, function="downtime",
            needs_shared_history=True,
        ),
        MeasureDefinition(
            "recovery", "recovery after each fault", "duration",
            "the time until every kind of operation is served again; the maximum over all faults",
            controls=MeasureControls(("no-recovery",)),
            examples=("recovery after each fault < 3s", "recovery after each fault of write < 3s"),
            snippet="recovery after each fault < {3s}",
            better="lower", of_outages=True, function="recovery",
            needs_shared_history=True,
        ),
        MeasureDefinition(
            "send lag", "send lag", "duration",
            "the delay with which operations were sent, which shows whether the rate was sustained",
            per_operation=False,
            controls=MeasureControls(exempt="it measures the load generator, not the system"),
            examples=("send lag < 1ms",), better="lower", sub_second=True, function="send_lag",
        ),
        MeasureDefinition(
            "share", "share of requests per node", "percent",
            "the largest share of the requests that one node received", per_operation=False,
            controls=MeasureControls(exempt="it measures how the client routes its requests"),
            examples=("share of requests per node within 10% of 20%",),
            runtime_name="share of requests", function="share_of_requests",
        ),
        MeasureDefinition(
            "memory growth", "memory growth of T", "size",
            "the largest growth of a node's memory, from a least-squares fit",
            per_operation=False, of_nodes=True, controls=_NODE_METRIC_CONTROLS,
            examples=("memory growth of leader(store) < 10MiB",),
            signed=True, gauge="memory", function="memory_growth",
        ),
        MeasureDefinition(
            "open files", "open files of T", "number",
            "the largest number of files that a node had open",
            per_operation=False, of_nodes=True, controls=_NODE_METRIC_CONTROLS,
            examples=("open files of n1 < 100",),
            counts="files", gauge="files", function="open_files_of",
        ),
        MeasureDefinition(
            "open files growth", "open files growth of T", "number",
            "the largest growth of a node's open files, from a least-squares fit",
            per_operation=False, of_nodes=True, controls=_NODE_METRIC_CONTROLS,
            examples=("open files growth of each of store < 10",),
            counts="files", signed=True, gauge="files", function="open_files_growth",
        ),
        MeasureDefinition(
            METRIC, "increase | rate | max | min | mean of metric S of T", "any",
            "a statistic of a scraped Prometheus metric, checked for each node",
            per_operation=False, of_nodes=True, controls=_NODE_METRIC_CONTROLS,
            snippet='increase of metric "{errors_total}" of {store} <= {0}',
            signed=True, function="of_metric",
        ),
    )
}  # fmt: skip
"""The rows by their name in the compiler."""

MEASURES_BY_LABEL = {row.label: row for row in MEASURES.values()}
"""The rows by their name in the runtime."""

GENERATED_RULES = {
    rule: (row, words)
    for row in MEASURES.values()
    if row.name != METRIC
    for rule, words in row.alternatives.items()
}
"""The row and the words of each grammar rule that is generated from this table."""

PERCENTILE_KEYWORDS = tuple(
    dict.fromkeys(words[1] for _, words in GENERATED_RULES.values() if words[0] == PERCENTILE)
)
"""The keywords before which a word such as `p99` is a percentile and not a name."""
PERCENTILE_LOOKAHEAD = rf"(?=[ \t]+(?:{'|'.join(PERCENTILE_KEYWORDS)})\b)"
"""The same condition as a regular expression."""

LIVE_MEASURES = ("latency", "throughput", "goodput", "error rate", "availability", METRIC)
"""The measures that have a value over a few seconds, so that watching them needs no window."""

WORD_MEASURES = tuple(row.name for row in MEASURES.values() if row.form.isidentifier())
"""The measures of one word. A plan may also use such a word as a name of its own."""

OPPOSITE_SYMBOLS = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}

ERROR_MEASURES = frozenset({"availability", "availability over time", "error rate"})
"""The measures by which a scenario states how many operations may end with an error."""
