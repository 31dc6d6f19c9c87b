"""The lines that a fork has executed, for a coverage.py that measures the whole pytest session.

With pytest-cov, a team sees which code of its service the simulated scenarios reach. The fork
cannot write the session's data file, which is outside its private files.
"""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

lazy from coverage import Coverage, CoverageData

from planc_host.forked_call import in_parent


@contextmanager
def reporting_to_session() -> Iterator[None]:
    """Surround the work of a fork."""
    measurement = Coverage.current() if "coverage" in sys.modules else None
    # No public call gives a running measurement another place for its data.
    if measurement is None or (collector := measurement._collector) is None:
        yield
        return
    data = CoverageData(no_disk=True)
    context = collector.covdata._current_context
    collector.use_data(data, collector.static_context)
    data.set_context(context)
    try:
        yield
    finally:
        collector.flush_data()
        if data.measured_files():
            in_parent(_add, data.dumps())
        data.close(force=True)


def _add(dumped: bytes) -> None:
    data = CoverageData(no_disk=True)
    try:
        data.loads(dumped)
        if (measurement := Coverage.current()) is not None:
            measurement.get_data().update(data)
    finally:
        data.close(force=True)
