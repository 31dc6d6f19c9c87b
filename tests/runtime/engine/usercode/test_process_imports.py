"""Each real run starts its own Python processes, so what they import is a cost of every run."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.process

SCRIPT = """
import sys
before = set(sys.modules)
import planc_runtime.engine.usercode.python_process, planc_runtime.clients.sql.driver
print(*set(sys.modules) - before)
"""


def test_a_worker_imports_no_http_client_and_no_test_framework():
    done = subprocess.run(
        [sys.executable, "-c", SCRIPT], capture_output=True, text=True, check=True
    )

    unused = {"h11", "unittest", "importlib.metadata", "planc_runtime.clients.routing.router"}
    assert not unused & set(done.stdout.split())
