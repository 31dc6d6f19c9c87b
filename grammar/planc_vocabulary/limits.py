"""Table of the limits on the numbers in a plan, such as node counts, rates and durations.

The limits are far above real use. They turn a typing error into a diagnostic with a location,
instead of a run that consumes unbounded time and memory. The compiler checks every value that it
can compute, the runtime checks the others, and the manual shows this table.
"""

import math
from dataclasses import dataclass

_YEAR = 366 * 24 * 3600
_UNITS: dict[str, tuple[tuple[float, str], ...]] = {
    "": ((1, ""),),
    "rate": ((1, "/s"),),
    "duration": ((3600, "h"), (1, "s"), (1e-3, "ms"), (1e-6, "us")),
    "size": ((2**30, "GiB"), (2**20, "MiB"), (2**10, "KiB"), (1, "B")),
    "bandwidth": ((1e6, "Mbit/s"),),
}


@dataclass(frozen=True, slots=True)
class Limit:
    what: str
    """The amount, as the subject of a sentence."""
    most: float
    where: str
    """The clauses and options that it applies to, in Markdown."""
    fix: str
    unit: str = ""
    least: float | None = None

    @property
    def most_written(self) -> str:
        return self.written(self.most)

    def violation(self, value: float) -> str | None:
        """Return a message if the value violates the limit, or None if it does not."""
        if self.least is not None and value < self.least:
            return (
                f"{self.what} is {self.written(value)}; the minimum is {self.written(self.least)}"
            )
        if not abs(value) <= self.most:
            return f"{self.what} is {self.written(value)}; the limit is {self.written(self.most)}"
        return None

    def written(self, value: float) -> str:
        """Format a value in the largest unit that it fills."""
        units = _UNITS[self.unit]
        factor, name = next((each for each in units if abs(value) >= each[0]), units[-1])
        number = value if factor == 1 else round(value / factor, 3)
        if not abs(number) < 1e21:
            return f"{number:.3g}{name}"
        return f"{int(number):,}{name}" if number == int(number) else f"{number:,}{name}"


# fmt: off
NODES = Limit("the number of nodes", 1_000,
              "`nodes`, `spare`: all clusters of a scenario; `hunt.vary`", "use fewer nodes")
LOCAL_NODES = Limit("the number of nodes on `local`", 254, "all clusters of a scenario",
                    "use fewer nodes, or run the scenario on `sim`")
CLIENTS = Limit("the number of clients", 100_000, "`clients`: all workloads of a `run`",
                "use fewer clients; with `rate`, a few clients can offer a high load")
PROCESSES = Limit("the number of processes", 1_000, "`processes`; `-n`, `processes` in planc.yaml",
                  "use at most one process for each core")
RATE = Limit("the rate", 10_000_000, "`rate`, `run ... at`",
             "lower the rate, or omit it to send as fast as responses arrive", "rate")
KEYS = Limit("the number of keys", 10**12, "`keys ... uniform`, `sequential`", "use fewer keys")
RANKED_KEYS = Limit("the number of ranked keys", 10_000_000, "`keys ... zipf`, `latest`",
                    "use fewer keys, or `uniform`, which needs no table of ranks")
OPERATIONS = Limit("the number of operations", 100_000_000,
                   "`operations`; rate times duration of a `run`",
                   "lower `operations`, the rate or the duration: every operation is recorded")
VALUE_SIZE = Limit("the size of a value", 2**30, "a string that `*` or a method builds",
                   "use smaller values", "size")
LOAD_VALUE_SIZE = Limit("the size of a load's value", 2**27, "`values size`",
                        "use smaller values: a reply must be able to return them", "size")
REPLY_SIZE = Limit("the size of a reply", 2**28,
                   "a response, also decompressed; a message; a query's rows; a request to a mock",
                   "ask for less data at once, as with pages", "size")
BYTES_IN_FLIGHT = Limit("the size of all values in flight", 2**32, "`clients` times `values size`",
                        "use fewer clients or smaller values", "size")
BYTES_WRITTEN = Limit("the size of all values of the run", 2**46,
                      "operations times `values size`",
                      "use fewer operations or smaller values", "size")
HELD_VALUES = Limit("the size of the values that a check holds", 2**34,
                    "a check of the history, while it runs: each written value once",
                    "write fewer or smaller values, or check only measures of this load", "size")
TRANSACTION_STEPS = Limit("the number of steps of a transaction", 100_000, "`steps`",
                          "use shorter transactions")
DURATION = Limit("the duration", _YEAR, "`run`, `over`, `at`, `wait`, `stays`; `hunt --for`",
                 "use a shorter time", "duration")
TIME_BOUND = Limit("the time", 10 * _YEAR,
                   "`timeout`, `within`, `think`, delays, ramps, `for` of a fault; `--seconds`",
                   "use a shorter time; a fault that never heals lasts `for good`", "duration")
INTERVAL = Limit("the interval", 10 * _YEAR, "`every` of `repeat`, `flap`, `metrics` and faults",
                 "use an interval inside these bounds", "duration", least=1e-5)
CLOCK_SHIFT = Limit("the clock shift", 200 * _YEAR, "`skew`, `jump`, in either direction",
                    "use a smaller shift: clocks count nanoseconds in 64 bits", "duration")
BANDWIDTH = Limit("the bandwidth", 1e14, "`links ... rate`, `limit links`",
                  "use a lower bandwidth, or leave the links unlimited", "bandwidth")
MEMORY = Limit("the memory size", 2**50, "`limit memory`; `recheck --memory`",
               "use a smaller size", "size")
FLIPPED_BITS = Limit("the number of flipped bits", 100_000, "`flip N bits`", "flip fewer bits")
REPEATS = Limit("the number of repetitions", 10_000_000,
                "`repeat N times`, `explore for N steps`; ranges",
                "repeat less often, or use a workload to send many requests")
CONCURRENT_ROUNDS = Limit("the number of concurrent rounds", 10_000,
                          "`repeat N times together`, `for ... together`",
                          "start fewer rounds at once, or use a workload to send many requests")
GENERATED = Limit("the number of generated values", 1_000_000, "`for X in N values`",
                  "generate fewer values, and run more seeds with `--repeat`")
SEARCH_RANGE = Limit("the size of the range", 10**12, "`for X in A..B find largest`",
                     "search a narrower range")
STATEMENTS = Limit("the number of statements to execute", 10_000_000,
                   "the product of nested loops, `every` intervals and declared faults",
                   "repeat less often, or nest fewer loops")
CASES = Limit("the number of tests of the scenario", 100_000,
              "rows of `cases` times the values of each `for` of a scenario",
              "use fewer values, or loop inside the scenario")
TESTS = Limit("the number of tests of the plan", 100_000, "all scenarios of a plan",
              "split the plan, or loop inside the scenarios")
CONSTANT_SIZE = Limit("the size of the value", 2**24,
                      "`let`, `set`, comprehensions: characters and items, with all names "
                      "expanded; 16 characters count as one while a scenario runs",
                      "build large data in Python, or use `values size`")
VALUE_DEPTH = Limit("the depth of the value", 200, "`set`: lists and records inside each other",
                    "to append to a list, write `set xs = xs + [x]`")
EVALUATION_MEMORY = Limit("the memory of an evaluation", 2**31, "a comprehension, while it runs",
                          "keep only the fields that you need, or count with `sum`", "size")
USE_CHAIN = Limit("the length of the chain of libraries", 100,
                  "`use`: libraries of which each uses the next",
                  "use the libraries side by side in one file")
DECLARATION_CHAIN = Limit("the length of the chain of declarations", 50,
                          "`let`, `steps` and other declarations, each of which needs the next",
                          "write some of them in place of their names")
DIGITS = Limit("the number of digits", 4_000, "`set`, `**`: a whole number at run time",
               "calculate with such numbers in Python")
PATTERN_TIME = Limit("the time of one search for a pattern", 10,
                     "`matches`, `captures`, `ready log`, schemas; less if the `timeout` is nearer",
                     "remove repetitions that can match the same text in many ways,"
                     " as in `(a+)+` or `.*.*`", "duration")
RUNS = Limit("the number of runs", 100_000, "`--repeat`, `repeat` in planc.yaml",
             "use fewer runs")
CAP = Limit("the cap", 1_000_000_000, "`hunt --runs`, `mutate --most`, `gaps --most`",
            "use a smaller number")
STATES = Limit("the number of states", 10**12, "`recheck --states`", "use a smaller budget")
STRETCH = Limit("the stretch factor", 10_000, "`--stretch`, `stretch` in planc.yaml",
                "use a factor inside these bounds", least=1)
# fmt: on

LIMITS = tuple(each for each in tuple(globals().values()) if isinstance(each, Limit))
"""All limits, in the order of the manual."""


def of_keys(distribution: str) -> Limit:
    """Return the limit on the number of keys for a distribution."""
    return RANKED_KEYS if distribution in ("zipf", "latest") else KEYS


def of_fault(kind: str, amount: str | None) -> Limit | None:
    """Return the limit on the amount of a fault, given the type of that amount."""
    special = {"skew": CLOCK_SHIFT, "jump": CLOCK_SHIFT, "flap": INTERVAL}
    return special.get(kind) or {**BY_TYPE, "number": FLIPPED_BITS}.get(amount or "")


BY_TYPE = {"duration": TIME_BOUND, "bandwidth": BANDWIDTH, "size": MEMORY}
"""The default limits by type, for amounts that have no specific limit."""

LEVEL_SAMPLES = 5
"""The fewest samples on which `levels off` gives a verdict."""
LOOP_EXTENSION = 4
"""While a value of `levels off` grows, its `repeat` runs up to this multiple of its count."""


def share_of(share: float, nodes: int) -> int:
    """Return how many nodes `any 30% of` takes: the nearest whole number, and at least one.

    A half is rounded down, so that 50% is never a majority.
    """
    return max(1, math.ceil(round(share * nodes, 9) - 0.5))
