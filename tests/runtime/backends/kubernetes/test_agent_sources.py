"""An agent runs in a pod without planc, so it can import only the modules that are sent with it."""

import re

import pytest

from planc_runtime.backends.kubernetes.faults import agent_session


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize("kind", agent_session._MODULES)
def test_each_module_imports_only_those_before_it(kind):
    sent = set()
    for name, source in agent_session._sources(kind):
        assert set(re.findall(r"^(?:from|import) (planc[\w.]*)", source, re.M)) <= sent, name
        sent |= {name, name.rpartition(".")[0]}
