"""Entry point of the pytest process that the runner starts: `python -m pytest` with a shorter start
and exit.
"""

from __future__ import annotations

import gc
import sys

from planc_host.startup_tuning import postpone_collections


def pytest_unconfigure() -> None:
    """Hide all objects from the full collections with which pytest ends a session."""
    gc.freeze()


def main() -> None:
    postpone_collections()
    import pytest

    pytest.hookimpl(tryfirst=True)(pytest_unconfigure)
    sys.exit(pytest.main(plugins=[sys.modules[__name__]]))


if __name__ == "__main__":
    main()
