"""The variables and database images of a Compose file.

The file is read as written, because the Compose reader would fill in the values of `.env`.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc.init.service.repository_files import text_of
from planc.init.service.settings.setting import Origin, Setting
from planc.init.service.settings.yaml_documents import scalar_text, yaml_mappings
from planc.init.starting.compose_files import candidates
from planc_formats.compose.interpolation import BadTemplate, Interpolator
from planc_vocabulary.products import PRODUCTS, Product, product_named

_TOOLS = ("express", "commander", "insight", "exporter", "admin", "backup", "bouncer")


@dataclass
class ComposeSettings:
    settings: list[Setting] = field(default_factory=list)
    """The variables of the services that are built from the project."""
    servers: dict[Product, list[Setting]] = field(default_factory=dict)
    """The variables of each database's own container."""


def compose_settings(root: Path, example: Mapping[str, str]) -> ComposeSettings:
    found = ComposeSettings()
    for file in candidates(root):
        for service in _services(root / file):
            variables = _environment(service.get("environment"), example)
            settings = [Setting(name, value, Origin.COMPOSE, file) for name, value in variables]
            image = scalar_text(service.get("image")).rpartition("/")[2].partition(":")[0]
            product = None if image.endswith(_TOOLS) else product_named(image)
            if product in PRODUCTS:
                found.servers.setdefault(product, settings)
            elif "build" in service:
                found.settings += settings
    return found


def _services(path: Path) -> Iterator[dict[str, Any]]:
    for document in yaml_mappings(text_of(path)):
        if isinstance(services := document.get("services"), dict):
            yield from (each for each in services.values() if isinstance(each, dict))


def _environment(written: object, example: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    if isinstance(written, list):
        written = dict(str(each).partition("=")[::2] for each in written)
    if isinstance(written, dict):
        for name, value in written.items():
            with suppress(BadTemplate):
                yield name, Interpolator(example.get, provisional=True).text(scalar_text(value))
