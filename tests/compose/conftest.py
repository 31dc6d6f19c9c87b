"""The fixtures of the command-line tests."""

from tests.cli.conftest import planc

__all__ = ["planc"]
