"""Pytest hooks that keep a session of `planc run` from writing the project's own result files.

A project's `addopts` and PYTEST_ADDOPTS describe the run of its own tests. Applied to scenarios,
they would replace that run's JUnit and coverage files, and fail on its coverage threshold. They
may also name plug-ins that planc's environment lacks. Options that follow `--` on planc's command
line are meant for this session, and stay in effect.
"""

from collections.abc import Generator

import pytest

from planc_runtime.session.request import REQUEST_OPTION
lazy from planc_host.git_exclusion import exclude_bytecode


def is_started_by_planc(config: pytest.Config) -> bool:
    return _was_typed(config, REQUEST_OPTION)


@pytest.hookimpl(wrapper=True)
def pytest_load_initial_conftests(
    early_config: pytest.Config, parser: pytest.Parser, args: list[str]
) -> Generator[None]:
    """Turn off pytest-cov, which starts in this hook. `--no-cov` is unknown without it."""
    if not is_started_by_planc(early_config):
        return (yield)
    exclude_bytecode()
    if not _was_typed(early_config, "--cov"):
        early_config.known_args_namespace.cov_source = []
    yield
    typed = list(map(str, early_config.invocation_params.args))
    # Such options are for plug-ins of the project's environment. Their values would be taken for
    # paths, and look the same, so all are dropped.
    if args != typed and parser.parse_known_and_unknown_args(args)[1]:
        args[:] = typed


def turn_off_junit(config: pytest.Config) -> None:
    if is_started_by_planc(config) and not _was_typed(config, "--junitxml", "--junit-xml"):
        config.option.xmlpath = None


def _was_typed(config: pytest.Config, *prefixes: str) -> bool:
    return any(str(each).startswith(prefixes) for each in config.invocation_params.args)
