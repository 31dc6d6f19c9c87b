"""Preparation of containers for what must be installed before a program starts: some faults, and
coverage.
"""

import hashlib
import os
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from planc_host.output_folders import JOURNALS
from planc_runtime.backends.docker import launcher
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.image_coverage import ContainerCoverage
from planc_runtime.backends.docker.node_disk import FileAccess
from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.host_faults import interception_needs, ring_refusals
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.netns.rpc_client import NetnsClient
from planc_runtime.linux.syscalls import syscall_sets


class Instrumentation:
    """The launchers and write journals of one world.

    `faults` are those that the scenario uses and the host supports. A journal keeps hard links, so
    those of data directories are in `directory` and those of volumes are in `volume_root`.
    """

    def __init__(
        self,
        engine: EngineClient,
        rpc: NetnsClient,
        faults: frozenset[str],
        directory: Path,
        volume_root: Path,
        watch_settings: Callable[[Placement], State],
        *,
        coverage: bool = False,
    ) -> None:
        self._coverage = coverage
        self._watch_settings = watch_settings
        self._engine = engine
        self._rpc = rpc
        self._faults = faults
        self._directory = directory.absolute()
        self._names = self._directory / "names"
        self._volume_root = volume_root
        self._stores: dict[str, dict[Path, Path]] = {}
        self._journaled: dict[str, State] = {}
        """The disk of each node whose writes are journaled."""

    def new_coverage(self) -> ContainerCoverage:
        return ContainerCoverage(self._engine, FileAccess(self._rpc), self._directory)

    async def prepare(
        self, spec: ContainerSpec, placement: Placement, states: Sequence[State]
    ) -> ContainerSpec:
        """Return the settings of a node's container, with a launcher if the scenario needs one.

        `states` are the active faults. Call this before every start.
        """
        if not self._faults & (interception_needs.ANY | interception_needs.CLOCKS):
            return spec
        files: State = interception_needs.watched(self._faults, coverage=self._coverage)
        if self._faults & interception_needs.SYNCS:
            files["ring_note"] = ring_refusals.prepared_note(self._directory, placement.name)
        if self._faults & interception_needs.FILES:
            files.update(self._disk(spec, placement))
        if "lose_unsynced" in self._faults:
            self._journaled[spec.name] = files
        files |= self._watch_settings(placement)
        calls = syscall_sets.calls_for(files)
        # The engine applies a CPU quota.
        states = [state for state in states if state["what"] != "cpu"]
        self._rpc.request("expect", key=spec.name, files=files, states=states, command=False)
        code = launcher.build(
            spec.name,
            spec.argv[0],
            await self._path(spec),
            calls,
            use_init=True,
            defers_signals="defers_signals" in files,
        )
        program = launcher.install(self._names, f"node-{spec.name}", code)
        return replace(launcher.with_programs(spec, self._names), argv=(program, *spec.argv))

    async def for_command(
        self, spec: ContainerSpec, argv: tuple[str, ...], clock: State | None
    ) -> tuple[str, ...]:
        """Return a command that runs in a node's container, with the node's wrong clock, if any.

        If the node's writes are journaled, the command's syncs make them durable.
        """
        states = [clock] if clock is not None and self._faults & interception_needs.CLOCKS else []
        disk = self._journaled.get(spec.name)
        if not states and disk is None:
            return argv
        path = await self._path(spec)
        key = (
            "command-" + hashlib.sha256(repr((spec.name, path, argv[0])).encode()).hexdigest()[:16]
        )
        self._rpc.request("expect", key=key, files=disk, states=states, command=True)
        calls = () if disk is None else syscall_sets.COMMAND_SYNCS
        code = launcher.build(key, argv[0], path, calls, use_init=False)
        return (launcher.install(self._names, key, code), *argv)

    def flush(self, node: str) -> None:
        """Make all journaled writes of a node durable."""
        if node in self._journaled:
            self._rpc.request("flush", disk=self._journaled[node])

    def idle(self, spec: ContainerSpec) -> ContainerSpec:
        return launcher.idle(spec, self._names)

    def stores(self, node: str) -> dict[Path, Path]:
        """Return the directory of the write journal for each directory of a node's disk."""
        return self._stores.get(node, {})

    def _disk(self, spec: ContainerSpec, placement: Placement) -> State:
        """Describe a node's disk for `HostFaultInjector.watch`."""
        data = placement.data.resolve()
        volumes = {point: folder.resolve() for point, folder in spec.volumes.items()}
        stores = self._stores.setdefault(spec.name, {data: self._directory / JOURNALS / spec.name})
        for folder in sorted(each for each in volumes.values() if not os.path.isfile(each)):
            if not any(folder.is_relative_to(known) for known in stores):
                stores[folder] = self._volume_root / JOURNALS / f"{spec.name}-{len(stores)}"
        journaled = "lose_unsynced" in self._faults
        folders = {
            str(folder): str(store) if journaled else None for folder, store in stores.items()
        }
        mounts = {
            **dict.fromkeys(spec.provided),
            **dict.fromkeys(spec.host_config.get("Tmpfs", ())),
            str(placement.data): str(data),
            **{point: str(folder) for point, folder in volumes.items()},
        }
        store = folders.pop(str(data))
        return {"data": str(data), "store": store, "volumes": folders, "mounts": mounts}

    async def _path(self, spec: ContainerSpec) -> str:
        return (await self.environment(spec)).get("PATH", launcher.DEFAULT_PATH)

    async def environment(self, spec: ContainerSpec) -> dict[str, str]:
        """Return the variables of a container, including those of its image."""
        image = await self._engine.request(self._engine.client.api.inspect_image, spec.image)
        variables = (entry.partition("=") for entry in (image["Config"] or {}).get("Env") or ())
        return {**{name: value for name, _, value in variables}, **spec.env}
