"""Entry point of the pytest process that the runner starts: `python -m pytest` with a shorter start
and exit.
"""

import gc
import sys

lazy import pytest

from planc_host.dataclass_cache import cache_dataclasses
from planc_host.startup_tuning import postpone_collections


def pytest_unconfigure() -> None:
    """Hide all objects from the full collections with which pytest ends a session."""
    gc.freeze()


def main() -> None:
    postpone_collections()
    cache_dataclasses("session")
    pytest.hookimpl(tryfirst=True)(pytest_unconfigure)
    sys.exit(pytest.main(plugins=[sys.modules[__name__]]))


if __name__ == "__main__":
    main()
