"""The variables that Spring's `application.properties` and `application.yml` stand for."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.init.service.repository_files import text_of
from planc.init.service.settings.setting import Origin, Setting
from planc.init.service.settings.variable_names import Part
from planc.init.service.settings.yaml_documents import scalar_text, yaml_mappings
from planc_vocabulary.products import Product, product_named

_FILE = re.compile(r"application(?:-([\w-]+))?\.(properties|ya?ml)")
_PROPERTY = re.compile(r"(?m)^[ \t]*([\w.-]+)[ \t]*[=:][ \t]*(.*)")
_REFERENCE = re.compile(r"\$\{([\w.-]+)(?::([^{}]*))?\}")
_MAVEN_VALUE = re.compile(r"(?<=: )@[\w.-]+@")


@dataclass
class SpringSettings:
    settings: list[Setting] = field(default_factory=list)
    profile: str | None = None
    """A profile that is named after a wanted server, and is not active by default."""


def spring_settings(root: Path, files: Sequence[Path], wanted: Sequence[Product]) -> SpringSettings:
    named = [(each, match[1] or "") for each in files if (match := _FILE.fullmatch(each.name))]
    read = [(path, profile, dict(_properties(path))) for path, profile in named]
    default = {key: value for _, profile, own in read if not profile for key, value in own.items()}
    active = re.findall(r"[\w-]+", _with_defaults(default.get("spring.profiles.active", "")))
    found = SpringSettings()
    if not any(product_named(each) in wanted for each in active):
        found.profile = next((name for _, name, _ in read if product_named(name) in wanted), None)
    if found.profile:
        active = [*(each for each in active if not product_named(each)), found.profile]
        found.profile = ",".join(active)
    # A profile overrides the default file, so it comes first.
    for path, profile, properties in sorted(read, key=lambda each: not each[1]):
        origin = Origin.FRAMEWORK if not profile or profile in active else Origin.INACTIVE
        for key, value in properties.items():
            found.settings += _settings(key, value, origin, path.relative_to(root).as_posix())
    return found


def _settings(key: str, value: str, origin: Origin, file: str) -> Iterator[Setting]:
    references = [
        Setting(name, default, origin, file) for name, default in _REFERENCE.findall(value)
    ]
    references = [each for each in references if each.name.isupper()]
    yield from references
    if _REFERENCE.fullmatch(value) and references and references[0].meaning:
        return
    # Any property can be overridden by a variable with its name in capitals.
    own = Setting(re.sub(r"[.-]", "_", key).upper(), _with_defaults(value), origin, file)
    if own.name == "SERVER_PORT" or (own.meaning and own.meaning.part is not Part.KIND):
        yield own


def _with_defaults(value: str) -> str:
    return _REFERENCE.sub(lambda match: match[2] or "", value)


def _properties(path: Path) -> Iterator[tuple[str, str]]:
    text = text_of(path)
    if path.suffix == ".properties":
        for key, value in _PROPERTY.findall(text):
            yield key, re.sub(r"\\([:=])", r"\1", value.strip())
    else:
        # Later documents belong to profiles, and must not replace the values of the first.
        for document in reversed(yaml_mappings(_MAVEN_VALUE.sub("''", text))):
            yield from _flattened(document, "")


def _flattened(value: object, key: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _flattened(inner, f"{key}.{name}" if key else name)
    elif not isinstance(value, list):
        yield key, scalar_text(value)
