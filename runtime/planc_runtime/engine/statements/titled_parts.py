"""The record of how far the titled parts of a scenario have run."""

import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import statements_in
from planc_runtime.results.summary import PartSummary


@asynccontextmanager
async def running_part(
    recorder: Recorder, phases: RunPhases, title: str, location: SourceLocation
) -> AsyncIterator[None]:
    summary = recorder.summary
    part = recorder.accounts.parts.setdefault(title, PartSummary(title=title))
    part.line, part.has_ended = recorder.line_of(location), False
    part.statements = list(map(str, statements_in(location, summary.source)))
    recorder.emit_step(location, title)
    began, outer_since = time.perf_counter(), phases.part_since
    phases.part_since = phases.now()
    try:
        with recorder.in_part(part):
            yield
        part.has_ended = True
    finally:
        phases.part_since = outer_since
        if not traits_of(summary.backend).simulated:
            part.wall += time.perf_counter() - began
