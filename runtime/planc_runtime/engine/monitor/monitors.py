"""Lifecycle manager that starts and stops all background monitors of a scenario and saves their
data.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from planc_runtime.engine.monitor.log_timestamp_recorder import LogTimestamps
from planc_runtime.engine.monitor.merged_log import write_merged_log
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.resource_gauges import ResourceGauges
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.history.log_timestamps import LINE_TIMES
from planc_runtime.interfaces.backend import (
    RecordsMessages,
    TimestampsOutput,
    World,
)
from planc_runtime.interfaces.external_nodes import HasOtherLogs
from planc_runtime.results.summary import ScenarioSummary
lazy from planc_runtime.engine.monitor.network_message_log_writer import write_messages
lazy from planc_runtime.results.times_of_interest import focus_of


@dataclass(eq=False, repr=False)
class Monitors:
    config: ScenarioConfig
    world: World
    overload: OverloadMonitor
    log_timestamps: LogTimestamps
    observer: Observer
    gauges: ResourceGauges
    scraper: MetricsScraper

    def __post_init__(self) -> None:
        self._line_times: LogTimestamps | None = None
        """The exact time of each log line, if the world reports it."""
        if isinstance(self.world, TimestampsOutput) and not self.config.options.verdict_only:
            self._line_times = LogTimestamps(self.config.folder / LINE_TIMES, self.world.now)
            self.world.on_output = self._line_times.grew

    def start(self, nodes: Iterable[ClusterNode]) -> None:
        if self._line_times is None:
            for node in nodes:
                # The next poll would date the output of the start after the first step.
                self.log_timestamps.record_size(node)
        self.gauges.begin()

    def watch_host(self) -> None:
        """Start to measure how busy the host is, which already extends the first readiness wait."""
        if self.world.real_time:
            # Virtual time stops while planc works, so only real time can be overloaded.
            self.overload.begin(self.world)

    def store(self, nodes: Sequence[ClusterNode], summary: ScenarioSummary) -> None:
        self.scraper.store()
        names = {node.machine: node.display_name for node in nodes}
        if isinstance(self.world, RecordsMessages) and len(names) > 1:
            messages = self.world.messages(focus_of(summary, self.world.now()))
            write_messages(self.config.folder, messages, names)
        if self._line_times is not None:
            self._line_times.close()
        else:
            for node in nodes:
                self.log_timestamps.record_size(node)
        if isinstance(self.world, HasOtherLogs):
            for log in self.world.other_logs:
                for size, time in log.sizes:
                    self.log_timestamps.grew(log.path.name, size, time)
        with writing(self.config.folder):
            write_merged_log(self.config.folder, summary.faults, names)

    async def close(self) -> None:
        await self.gauges.close()
        await self.overload.close()
        await self.scraper.close()
        await self.observer.close()
        self.log_timestamps.close()
