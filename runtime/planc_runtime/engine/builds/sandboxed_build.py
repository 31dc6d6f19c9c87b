"""The build of a service with `sandbox`, which cannot harm the developer's data."""

import json
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from planc_host.output_folders import BUILD_OUTPUTS, repository_of
from planc_runtime.backend_support.sandbox_request import (
    LAUNCHER,
    SERVERS_VARIABLE,
    SandboxRequest,
    find_gaps,
)
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.builds.build_process import BuildResult, run_build
from planc_runtime.engine.builds.withheld_builds import Stores
from planc_runtime.engine.nodes.template_rendering import render_template
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.secrets.env_file_reader import variables_from_files
from planc_runtime.errors import PlancError
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.phrases import first_few

_LIMITS = f"""
note: a build in the sandbox reaches no database and no server of this host
  if it migrates or seeds, make that a `setup` (`--setup` for planc init)
  if it needs your own package mirror, set {SERVERS_VARIABLE}=HOST:PORT"""
_DATA_URL = re.compile(r"(?!http|socks)[a-z][\w+]+:\S")
_SHOWN_FILES = 3


def build_in_sandbox(
    argv: Sequence[str], stores: Stores, service: Service, config: ScenarioConfig
) -> BuildResult:
    traits, gaps = traits_of(config.options.backend), find_gaps(config.root)
    if warning := gaps.warning(f"the build of {service.name}", has_copy=traits.sandboxes):
        config.announce(f"warning: {warning}")
    with TemporaryDirectory(prefix="planc-build-", ignore_cleanup_errors=True) as scratch:
        variables = _variables(service, config, scratch)
        request = SandboxRequest(argv, begins_with=stores.before, withholds_in=stores.after)
        if gaps.sandbox and traits.sandboxes:
            request = replace(request, in_copy=True, writable=[scratch])
            return run_build(LAUNCHER, config.root, {**variables, **request.variables()})
        if gaps.sandbox:
            # The nodes of this backend could not get the outputs from a copy.
            return run_build(argv, config.root, variables)
        report = Path(scratch, ".withheld")
        request = replace(request, build_report=str(report))
        result = run_build(LAUNCHER, config.root, {**variables, **request.variables()})
        if result.failure:
            return result._replace(output=result.output.rstrip("\n") + _LIMITS)
        withheld = json.loads(report.read_bytes())
    repository = repository_of(root := config.root.resolve())
    in_project = [each for each in withheld if (root / each).is_relative_to(repository)]
    if in_project and not traits.sandboxes:
        # An image would be made from the old files.
        fix = "if these are outputs of an earlier build, delete them"
        return BuildResult(f"may not change your files: {_listed(in_project)}", fix)
    if withheld:
        config.announce(
            f"note: your files stay as they are; for the sandbox, {BUILD_OUTPUTS} has the versions "
            f"that builds have made of {_listed(withheld)}"
        )
    return result


def _variables(service: Service, config: ScenarioConfig, scratch: str) -> dict[str, str]:
    """Return the service's variables that say where its data is.

    A build may require them, or store them in the program. It gets no others, because one such as
    NODE_ENV=production changes what a package manager installs.
    """
    declared = {}
    for name, template in service.env.items():
        # Addresses, ports and parameters do not exist yet.
        with suppress(PlancError, LookupError):
            declared[name] = render_template(template, Scope().with_names(node={"data": scratch}))
    # The build may be what creates the file.
    with suppress(PlancError):
        declared = variables_from_files(service, declared, config) | declared
    hosts = {alias for each in config.declaration.clusters for alias in each.aliases}
    found = {
        name: value
        for name, value in declared.items()
        if scratch in value or _DATA_URL.match(value) or hosts & set(re.findall(r"[\w.-]+", value))
    }
    # Rust's sqlx connects while it compiles, unless it must use its recorded queries.
    return {**found, "SQLX_OFFLINE": "true"}


def _listed(paths: Sequence[str]) -> str:
    return first_few(map(repr, sorted(paths, key=lambda each: each.count("/"))), _SHOWN_FILES)
