"""Reader of the `docker` section of planc.yaml, which selects the image of each service.

    backends:
      docker:
        image: debian:12            # for all services; the default is this host's own files
        images:
          etcd: quay.io/coreos/etcd:v3.5.17   # for one service

The runtime reads the file itself, so `pytest generated` uses the same images as `planc run`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

lazy import yaml

from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text
from planc_runtime.errors import CannotRun

_FILE = "planc.yaml"
_FILES = (_FILE, "planc.yml")
_SETTINGS = ("image", "images")


@dataclass(frozen=True, slots=True)
class DockerConfig:
    image: str | None = None
    images: Mapping[str, str] = field(default_factory=dict)

    def image_of(self, service: str) -> str | None:
        """Return the image of a service, or None if it runs from this host's own files."""
        return self.images.get(service, self.image)


def read(start: Path) -> DockerConfig:
    """Read the nearest planc.yaml in or above a directory. Raises CannotRun if it is invalid."""
    for folder in (start, *start.parents):
        for name in _FILES:
            if (file := folder / name).is_file():
                return _parse(file)
    return DockerConfig()


def _parse(file: Path) -> DockerConfig:
    try:
        content = yaml.safe_load(decode_text(file.read_bytes())) or {}
        section = (content.get("backends") or {}).get("docker") or {}
    except NotText as error:
        raise CannotRun(f"{_FILE}:{error.line}: the file {error}", help=SAVE_AS_UTF8) from None
    except (OSError, yaml.YAMLError, AttributeError) as error:
        raise CannotRun(f"{_FILE} cannot be read: {error}") from None
    return _validate(section)


def _validate(section: Any) -> DockerConfig:
    if not isinstance(section, dict):
        raise CannotRun(f"{_FILE}: backends: `docker` must be a mapping of settings")
    for name in section:
        if name not in _SETTINGS:
            raise _setting_error(
                str(name), f"is not a setting; the settings are {', '.join(_SETTINGS)}"
            )
    image, images = section.get("image"), section.get("images") or {}
    if not isinstance(image, str | None):
        raise _setting_error("image", "must be the name of an image")
    names = (*images, *images.values()) if isinstance(images, dict) else (None,)
    if not all(isinstance(word, str) for word in names):
        raise _setting_error("images", "must map service names to image names")
    return DockerConfig(image, images)


def _setting_error(name: str, problem: str) -> CannotRun:
    return CannotRun(f"{_FILE}: backends: docker: `{name}` {problem}")
