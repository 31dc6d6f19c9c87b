"""The backend availability report behind `planc doctor` on Linux.

The report is based on probes. Each network mode is tested with two hosts and every kind of link
fault, and the host faults are tested on a child process. The keys of the JSON format are stable.
"""

import json
import platform
import re
import sys
from collections.abc import Mapping
from typing import Any

from planc_host.ci_commands import DisarmedOutput
from planc_host.network_mode_variable import LOOPBACK, REDIRECT, ROOT, USERNS
from planc_runtime.backends.docker import engine_probe
from planc_runtime.backends.local.cluster_environment import ON_ANY_NETWORK
from planc_runtime.doctor.portable_report import as_text, parser, print_report, probe_engine
from planc_runtime.errors import PlancError
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.host_faults import feature_probe

_OF_KERNEL = re.compile(r"kernel has no|vDSO|architecture")

DESCRIPTIONS = {
    ROOT: "network namespaces created by root",
    USERNS: "network namespaces owned by an unprivileged user",
    REDIRECT: "no namespaces, link faults through a proxy",
    LOOPBACK: "no namespaces, no link faults",
}


def main(arguments: list[str] | None = None) -> int:
    """Return 0 if link faults are possible on this host, 1 if not, and 2 for an invalid setting."""
    options = parser().parse_args(arguments)
    try:
        report = examine(probe_engine(options))
    except PlancError as error:
        print(f"error: {error.message}\nhelp: {error.help}", file=sys.stderr)
        return 2
    print_report(json.dumps(report, indent=2) if options.format == "json" else _text(report))
    return 1 if network_mode.select().name == LOOPBACK else 0


def examine(engine: dict[str, Any] | None = None) -> dict[str, Any]:
    """Probe this host and return the report in its JSON format."""
    selected = network_mode.select()
    host_faults = feature_probe.probe()
    engine = engine or engine_probe.probe()
    fixes = network_mode.fixes(selected)
    local = {
        "rung": selected.name,
        "abilities": sorted({*selected.capabilities, *host_faults.capabilities, *ON_ANY_NETWORK}),
        "missing": _sorted({**host_faults.missing, **selected.missing}),
        "remedies": fixes,
    }
    return {
        "kernel": platform.release(),
        "machine": platform.machine(),
        "backends": {"local": local, **_docker_limits(engine, local)},
        "rung": selected.name,
        "network_abilities": sorted(selected.capabilities),
        "missing": _sorted(selected.missing),
        "node_abilities": sorted(host_faults.capabilities),
        "node_missing": _sorted(host_faults.missing),
        "rungs": {
            mode.name: {
                "means": DESCRIPTIONS[mode.name],
                "carries": bool(mode.capabilities) or mode.name == LOOPBACK,
                "network_abilities": sorted(mode.capabilities),
                "missing": _sorted(mode.missing),
            }
            for mode in map(network_mode.probe, network_mode.MODES)
        },
        "remedies": fixes,
        "docker": engine,
    }


def _docker_limits(engine: dict[str, Any], local: dict[str, Any]) -> dict[str, Any]:
    """Report every capability of `docker` as missing if there is no container engine.

    An engine has the privileges that this process may lack, so only the limits of the kernel and
    the architecture remain. Without any, there is no entry, and the engine is probed every time.
    """
    if engine["carries"]:
        limits = {name: why for name, why in local["missing"].items() if _OF_KERNEL.search(why)}
        is_inferred = not engine["needs_runner"] and "kernel_limits" not in engine
        limits = {**(limits if is_inferred else {}), **engine["limits"]}
        available = sorted({*local["abilities"], *local["missing"]} - {*limits, "file_view"})
        docker = {"rung": "docker", "abilities": available, "missing": limits, "remedies": []}
        return {"docker": docker} if limits else {}
    missing = dict.fromkeys(sorted({*local["abilities"], *local["missing"]}), engine["missing"])
    docker = {"rung": "docker", "abilities": [], "missing": missing, "remedies": [engine["remedy"]]}
    return {"docker": docker}


def _sorted(missing: Mapping[str, str]) -> dict[str, str]:
    return dict(sorted(missing.items()))


def _text(report: dict[str, Any]) -> str:
    """Format one line per backend."""
    return as_text(
        {"local": _local_status(report), "docker": engine_probe.status(report["docker"])}
    )


def _local_status(report: dict[str, Any]) -> str:
    selected, local = network_mode.select(), report["backends"]["local"]
    mode = f"network mode {selected.name} ({DESCRIPTIONS[selected.name]})"
    if not local["missing"]:
        return f"available: {mode}"
    reasons = dict.fromkeys([*network_mode.refusals(selected), *report["node_missing"].values()])
    status = f"available with limits: {mode}; missing {', '.join(local['missing'])}"
    if reasons:
        status += f" ({'; '.join(reasons)})"
    return status + (f"; fix: {', or '.join(local['remedies'])}" if local["remedies"] else "")


if __name__ == "__main__":
    with DisarmedOutput():
        raise SystemExit(main())
