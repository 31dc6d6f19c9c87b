"""The part of `planc doctor` that needs no Linux, and its whole report on other systems."""

import argparse
import json
import os
import platform
import sys
from collections.abc import Iterator, Mapping
from importlib.metadata import entry_points
from importlib.util import find_spec
from typing import Any

from planc_host.ci_commands import DisarmedOutput
from planc_host.platform_support import (
    BACKENDS,
    LINUX,
    host_system,
    runs_in_container,
    runs_natively,
    unsupported_reason,
    way_to_linux,
)
from planc_host.program_lookup import install_extra
from planc_runtime.backends.catalog import BUILT_IN, GROUP
from planc_runtime.backends.docker import engine_probe
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.errors import PlancError


def main(arguments: list[str] | None = None) -> int:
    """Return 1 if there is no container engine, without which `local` cannot inject link faults."""
    options = parser().parse_args(arguments)
    engine = probe_engine(options)
    report = {
        "system": host_system(),
        "kernel": platform.release(),
        "machine": platform.machine(),
        "backends": {
            name: {
                "rung": name,
                "abilities": [],
                "missing": {"restart": unsupported_reason(name)},
                "remedies": [
                    engine["remedy"] if runs_in_container(name) else f"run planc {way_to_linux()}"
                ],
            }
            for name in BACKENDS
            if not runs_natively(name) and not (runs_in_container(name) and engine["carries"])
        },
        "docker": engine,
    }
    is_json = options.format == "json"
    lines = {
        name: engine_probe.status(engine, name) for name in BACKENDS if runs_in_container(name)
    }
    print_report(json.dumps(report, indent=2) if is_json else as_text(lines))
    return 0 if engine["carries"] else 1


def probe_engine(options: argparse.Namespace) -> dict[str, Any]:
    return engine_probe.probe(kernel=options.engine_kernel, allow_remote=options.allow_remote)


def as_text(probed: Mapping[str, str]) -> str:
    """Format one line per backend, given the statuses that probes have found."""
    lines = {name: probed.get(name) or _status(name) for name in BACKENDS}
    lines.update(_plugin_statuses())
    width = max(map(len, lines))
    return "\n".join(f"{name:{width}}  {status}" for name, status in lines.items())


def _status(backend: str) -> str:
    if not runs_natively(backend):
        return f"not available on {host_system()}; fix: run planc {way_to_linux()}"
    if backend == "kubernetes" and find_spec("kubernetes_asyncio") is None:
        return f"not available: its packages are missing; fix: {install_extra('kubernetes')}"
    if backend == "external" and host_system() != LINUX:
        return "available with limits: `--allow-host` does not confine commands and C libraries"
    return "available"


def _plugin_statuses() -> Iterator[tuple[str, str]]:
    for name in sorted(entry_points(group=GROUP).names - set(BUILT_IN)):
        try:
            find_backend(name)
        except PlancError as error:
            yield name, f"not available: {error.message}; fix: repair or uninstall its package"
        else:
            yield name, "available: provided by a plug-in"


def print_report(text: str) -> None:
    try:
        print(text, flush=True)
    except BrokenPipeError:
        # The reader (`| head`) has exited. Discard the buffer, or Python reports an error at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def parser() -> argparse.ArgumentParser:
    found = argparse.ArgumentParser(prog="planc doctor", description="Report on the backends.")
    found.add_argument("--format", choices=("text", "json"), default="text")
    # `planc check` leaves this out, because it starts no container.
    found.add_argument("--engine-kernel", action="store_true")
    found.add_argument("--allow-remote", action="store_true")
    return found


if __name__ == "__main__":
    with DisarmedOutput():
        raise SystemExit(main())
