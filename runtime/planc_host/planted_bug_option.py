"""Argparse actions for the option that enables deliberate bugs in the system under test.

The CLI and pytest share them.
"""

import argparse
from typing import Any


class AddPlant(argparse.Action):
    """Collects the values of a repeated option in one string, separated by commas."""

    def __call__(self, parser: Any, namespace: Any, value: Any, flag: str | None = None) -> None:
        bugs = f"{getattr(namespace, self.dest, None) or ''},{value}".split(",")
        setattr(namespace, self.dest, ",".join(dict.fromkeys(filter(None, bugs))) or None)


class OnePlant(AddPlant):
    """Rejects a second bug, which would otherwise replace the first without notice."""

    def __call__(self, parser: Any, namespace: Any, value: Any, flag: str | None = None) -> None:
        super().__call__(parser, namespace, value, flag)
        if "," in (getattr(namespace, self.dest) or ""):
            raise argparse.ArgumentError(self, "name one planted bug")
