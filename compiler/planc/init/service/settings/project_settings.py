"""All that a project's files say about its variables and its databases."""

import re
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

from planc.init.service.repository_files import package_section, sources, text_of
from planc.init.service.settings.code_settings import SUFFIXES, code_settings
from planc.init.service.settings.compose_settings import compose_settings
from planc.init.service.settings.dotenv_settings import dotenv_files
from planc.init.service.settings.setting import Origin, Setting
from planc.init.service.settings.spring_settings import spring_settings
from planc.init.service.settings.variable_names import Part
from planc_vocabulary.products import PRODUCTS, Product, product_named

_MANIFESTS = (
    *("requirements*.txt", "requirements/*.txt", "pyproject.toml", "Pipfile", "go.mod"),
    *("Cargo.toml", "pom.xml", "build.gradle*", "Gemfile"),
)
_NOT_DECLARED = re.compile(r"(?m)^.*// indirect$|#.*|^\s*(description|keywords)\b.*")
_NAME = re.compile(r"[A-Za-z_]\w*", re.ASCII)


class ProjectSettings:
    """`wanted` decides among several example files and profiles."""

    def __init__(self, root: Path, wanted: Sequence[Product] = ()) -> None:
        self.root = root
        files = list(sources(root, *SUFFIXES))
        self.dotenv = dotenv_files(root, wanted or list(compose_settings(root, {}).servers))
        example = {e.name: e.value for e in self.dotenv.settings if e.origin is Origin.EXAMPLE}
        self.compose = compose_settings(root, example)
        self.spring = spring_settings(root, files, wanted)
        self.code = code_settings(root, files)
        found = (self.dotenv, self.spring, self.compose, self.code)
        named = (each for one in found for each in one.settings if _NAME.fullmatch(each.name))
        self.settings = sorted(named, key=lambda each: each.origin)
        """Every mention of a variable, with the most reliable first."""

    @cached_property
    def dependencies(self) -> str:
        """The text that declares the packages which the project uses."""
        texts = [text_of(path) for each in _MANIFESTS for path in sorted(self.root.glob(each))]
        packages = package_section(self.root, "dependencies")
        return _NOT_DECLARED.sub("", "\n".join([*texts, *packages]))

    def drivers(self) -> list[Product]:
        pattern = r"(?i)(?<![\w-])({})(?![\w-])"
        return [e for e in PRODUCTS if re.search(pattern.format(e.packages), self.dependencies)]

    def product_of(self, setting: Setting) -> Product | None:
        """Return the product that a variable is meant for, if it or its group tells."""
        if setting.meaning is None:
            return None
        if setting.connection is not None:
            return setting.connection.product
        return setting.meaning.product or self._products_of_groups.get(setting.meaning.group)

    @cached_property
    def _products_of_groups(self) -> dict[str, Product]:
        found: dict[str, Product] = {}
        # `DB_CLIENT=sqlite` outweighs a `DB_PORT=5432` beside it.
        clues = (Part.KIND, Part.URL, Part.PORT, Part.HOST, Part.USER)
        parts = [(e, e.meaning) for e in self.settings if e.meaning and e.meaning.part in clues]
        for each, meaning in sorted(parts, key=lambda e: (e[0].origin, clues.index(e[1].part))):
            by_port = next((e for e in PRODUCTS if str(e.port) == each.value), None)
            own = each.connection.product if each.connection else product_named(each.value[:100])
            if product := own or by_port:
                found.setdefault(meaning.group, product)
        return found
