"""The use of a running stack for a recorded plan: the recording, and then its replays."""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from planc.init.recorded_plan.missing_services import FailedCalls
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recorded_plan.replays import replay_recording
from planc.init.recorded_plan.running_stack import NotRestored, RunningStack
from planc.init.recording.exchanges import Recording
from planc.init.recording.kept_recording import KeptRecording
from planc.init.recording.live_recording import await_answers, record
from planc.init.recording.sources import Source
from planc.init.starting.held_stack import first_node
from planc.init.starting.stack_facts import has_containers, long_running
from planc.live.held_cluster import HeldCluster
from planc_formats.compose.stack import Stack
from planc_host.kept_secrets import kept_secrets


class RecordedPlanSession:
    def __init__(self, root: Path, source: Source, show: Callable[[str], None]) -> None:
        self._root, self._source, self._show = root, source, show
        self.recording: Recording | None = None
        self.replayed: ReplayedRecording | None = None
        self.jobs: list[str] = []
        """The services that have exited by themselves."""
        self.failed_calls = FailedCalls()
        self.next_start = "with fresh data"
        """Why the stack must be started, or an empty string once the replays are complete."""
        self._may_restore = True
        if source.kept:
            show(f"using the last recording; to make a new one, delete {KeptRecording(root).file}")

    def attend(self, stack: Stack, cluster: HeldCluster) -> None:
        upstreams, running = await_answers(cluster, stack), RunningStack(cluster, stack)
        stores, first_state = running.stores(), running.save()
        may_restore = self._may_restore and stores.has_tables and not stores.restore_obstacle
        self.recording = self.recording or self._source.existing(stack)
        is_unused = self.recording is not None
        # Services refuse each other while they start, so the watch begins only now.
        self.failed_calls.is_watched = running.watch_connections()
        if self.recording is None:
            command = self._source.command
            self.recording = record(
                self._root, cluster, stack, upstreams, command, self._show, self._keep
            )
        self._may_restore, self.next_start = False, ""
        if not self.recording.exchanges:
            return
        while_recording = running.refused()
        if may_restore:
            running.stores()  # The recording may have created a database.
            with suppress(NotRestored):
                self._tell(self.recording, running, first_state)
            if self.replayed and self.replayed.refused_writes:
                self.next_start = "again, in case a write was refused for data outside the tables"
        elif is_unused:
            self._tell(self.recording, running, None)
        if self.replayed is None:
            self.next_start = "again, because its data cannot be restored"
        # The job of a write may call a service only after the recording, or in a replay.
        self.failed_calls.add(while_recording, running.refused(), running.missing_routes())
        if has_containers(stack):
            nodes = {service: first_node(cluster, service) for service in long_running(stack)}
            self.jobs = [service for service, node in nodes.items() if node and not node["is_up"]]

    def _tell(self, recording: Recording, running: RunningStack, first_state: int | None) -> None:
        replayed = replay_recording(
            recording, running, first_state, kept_secrets(self._root), self._show
        )
        if self.replayed is None or len(replayed.refused_writes) < len(
            self.replayed.refused_writes
        ):
            self.replayed = replayed

    def _keep(self, recording: Recording) -> None:
        if not recording.exchanges:
            return
        kept = KeptRecording(self._root)
        if obstacle := kept.write(recording):
            self._show(f"warning: the recording is not kept in {kept.file}: {obstacle}")
        else:
            self._show(f"the recording is kept in {kept.file}, which only you can read")
            self._show("  after an error or with other options, leave out --record to use it again")
