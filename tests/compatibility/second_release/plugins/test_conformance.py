import pytest
from acme_backends import CountingBackend

from planc_runtime.testing.conformance import *


@pytest.fixture
def backend():
    return CountingBackend()
