"""The fixture that detects leaked processes."""

from tests.runtime.backends.local.conftest import mark

__all__ = ["mark"]
