"""The fixture of the tests of jobs and timers."""

import asyncio

import pytest
from tests.support.virtual_service import (
    Service,
)


@pytest.fixture
def service(monkeypatch):
    service = Service()
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    return service
