"""Lifecycle manager that starts and stops all background monitors of a scenario and saves their
data.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.merged_log import LINE_TIMES, write_merged_log
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.network_message_log_writer import write_messages
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.interfaces.backend import (
    RecordsMessages,
    TimestampsOutput,
    World,
)
from planc_runtime.interfaces.external_nodes import HasOtherLogs
from planc_runtime.results.summary import FaultSummary


class Monitors:
    def __init__(
        self,
        config: ScenarioConfig,
        world: World,
        overload: OverloadMonitor,
        log_timestamps: LogTimestamps,
        observer: Observer,
        gauges: ResourceGauges,
        scraper: MetricsScraper,
    ) -> None:
        self._config = config
        self._world = world
        self._overload = overload
        self._log_timestamps = log_timestamps
        self._observer = observer
        self._gauges = gauges
        self._scraper = scraper
        self._line_times: LogTimestamps | None = None
        """The exact time of each log line, if the world reports it."""
        if isinstance(self._world, TimestampsOutput) and not self._config.options.verdict_only:
            self._line_times = LogTimestamps(self._config.folder / LINE_TIMES, self._world.now)
            self._world.on_output = self._line_times.grew

    def start(self, nodes: Iterable[ClusterNode]) -> None:
        for node in nodes if self._line_times is None else ():
            # The next poll would date the output of the start after the first step.
            self._log_timestamps.record_size(node)
        self._gauges.begin()

    def watch_host(self) -> None:
        """Start to measure how busy the host is, which already extends the first readiness wait."""
        if self._world.real_time:
            # Virtual time stops while planc works, so only real time can be overloaded.
            self._overload.begin(self._world)

    def store(self, nodes: Sequence[ClusterNode], faults: Sequence[FaultSummary]) -> None:
        self._scraper.store()
        names = {node.machine: node.display_name for node in nodes}
        if isinstance(self._world, RecordsMessages):
            write_messages(self._config.folder, self._world.messages(), names)
        if self._line_times is not None:
            self._line_times.close()
        else:
            for node in nodes:
                self._log_timestamps.record_size(node)
        for log in self._world.other_logs if isinstance(self._world, HasOtherLogs) else ():
            for size, time in log.sizes:
                self._log_timestamps.grew(log.path.name, size, time)
        with writing(self._config.folder):
            write_merged_log(self._config.folder, faults, names)

    async def close(self) -> None:
        await self._gauges.close()
        await self._overload.close()
        await self._scraper.close()
        await self._observer.close()
        self._log_timestamps.close()
