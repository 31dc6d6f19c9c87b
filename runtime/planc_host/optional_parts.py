"""Registry of the features that are imported on their first use.

The type checker cannot follow an entry, so a caller annotates the result with a type of the core.
tests/acceptance/packaging/test_registry.py compares each call with the signature of its target.
"""

from __future__ import annotations

# Every command imports this module, and `typing` would cost it milliseconds.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Entry:
    """A function or a class, written `module:name`, that is imported when it is first used."""

    def __init__(self, target: str) -> None:
        self.target = target

    def load(self) -> Any:
        module, _, name = self.target.partition(":")
        return getattr(__import__(module, fromlist=[name]), name)

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        return self.load()(*arguments, **keywords)


_COMPILER, _RUNTIME = "planc", "planc_runtime"

VERBS = {
    verb: f"{_COMPILER}.cli.verbs.{verb}"
    for verb in ("doctor", "hunt", "init", "kubernetes", "lsp", "mutate", "up")
}
"""The module of each optional subcommand."""
BACKENDS = {
    "local": Entry(f"{_RUNTIME}.backends.local.backend:LocalBackend"),
    "docker": Entry(f"{_RUNTIME}.backends.docker.backend:DockerBackend"),
    "kubernetes": Entry(f"{_RUNTIME}.backends.kubernetes.backend:KubernetesBackend"),
    "external": Entry(f"{_RUNTIME}.backends.external.backend:ExternalBackend"),
}

# Programs that run with `python -m`
DOCTOR = f"{_RUNTIME}.doctor.linux_report"
PORTABLE_DOCTOR = f"{_RUNTIME}.doctor.portable_report"
FIXTURE_PROCESS = f"{_COMPILER}.cli.fixture_process"

# Compose
load_stack = Entry(f"{_COMPILER}.analysis.compose.stack_loader:load_used_stack")
declare_stack = Entry(f"{_COMPILER}.analysis.compose.stack_resolver:declare_stack")
stack_inputs = Entry(f"{_COMPILER}.analysis.compose.stack_inputs:input_paths")
outside_inputs = Entry(f"{_COMPILER}.analysis.compose.stack_inputs:outside_inputs")
with_stacks = Entry(f"{_RUNTIME}.engine.compose.compose_stacks:with_stacks")

# gRPC. Its transport has a row in `planc_vocabulary.protocols`, like that of every protocol.
grpc_descriptors = Entry(f"{_COMPILER}.analysis.protobuf.call_checks:checked_descriptors")
is_grpc_stream = Entry(f"{_COMPILER}.analysis.protobuf.embedding:is_streaming")

# Searches and negative controls
explore_together = Entry(f"{_RUNTIME}.races.wiring:explore_together")
trial_strategy = Entry(f"{_RUNTIME}.hunt.trial_strategy:trial_strategy")
hunt_interpreter = Entry(f"{_RUNTIME}.hunt.wiring:interpreter_variant")
shrink = Entry(f"{_COMPILER}.hunt.failed_run_shrinking:shrink_failures")
control_strategy = Entry(f"{_RUNTIME}.mutate.wiring:control_strategy")

# Test commands as loads
open_suite = Entry(f"{_RUNTIME}.suites.factory:open_suite")
suite_recovery = Entry(f"{_RUNTIME}.suites.recovery:SuiteRecovery")

# Clusters that stay up
hold = Entry(f"{_RUNTIME}.live.wiring:build_hold")
holding_executor = Entry(f"{_COMPILER}.cli.cluster_console:holding_executor")
require_live_backend = Entry(f"{_COMPILER}.live.up_session:require_backend")
report_live_coverage = Entry(f"{_COMPILER}.live.coverage_report:report_coverage")

# Sessions in a container, in a pod or on other hosts
engine_place = Entry(f"{_COMPILER}.cli.engine_place:engine_place")
kubernetes_target = Entry(f"{_COMPILER}.cli.kubernetes_target:target_of")
kubernetes_dry_run = Entry(f"{_COMPILER}.cli.kubernetes_target:dry_run")
runner_pod = Entry(f"{_COMPILER}.cli.kubernetes_target:pod_for")
dask_executor = Entry(f"{_COMPILER}.execution.remote.dask.dask_executor:DaskExecutor")

# Loads, workers and builds on real backends
drive_in_processes = Entry(f"{_RUNTIME}.engine.loads.process_pool:drive_in_processes")
namespace_hosts = Entry(f"{_RUNTIME}.engine.usercode.namespace_hosts:NamespaceHosts")
guard_python_process = Entry(f"{_RUNTIME}.backends.external.audit_filter:guard_python_process")
loss_in_restart = Entry(f"{_RUNTIME}.databases.server_memory:loss_in_restart")
inspect_program = Entry(f"{_RUNTIME}.linux.coverage_snapshot.program_inspection:inspect_file")
opened_files = Entry(f"{_RUNTIME}.linux.syscalls.opened_files:OpenedFiles")
