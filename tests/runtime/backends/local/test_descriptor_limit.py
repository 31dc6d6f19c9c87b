"""planc raises its own limit on open files, and its nodes keep the user's."""

import resource

import pytest
from tests.runtime.backends.local.conftest import Run, Stage

from planc_host.system_calls import resources

pytestmark = pytest.mark.system

FILES = resource.RLIMIT_NOFILE


def test_only_planc_gets_more_descriptors(run: Run) -> None:
    async def main(stage: Stage) -> list[int]:
        node = await stage.program("n1", "/bin/sleep", "1000")
        pids = (stage.world._supervisor.supervisor_pid, node._pid())
        return [resource.prlimit(pid, FILES)[0] for pid in pids]

    hard = resource.getrlimit(FILES)[1]
    original = resources.original_descriptor_limit()
    resources.original_descriptor_limit.cache_clear()
    resource.setrlimit(FILES, (1000, hard))
    try:
        resources.allow_many_descriptors()
        assert run(main) == [min(hard, 1 << 20), 1000]
    finally:
        resource.setrlimit(FILES, (original, hard))
        resources.original_descriptor_limit.cache_clear()
