"""Loader of planc.yaml.

The YAML and validation libraries are imported only for a file that goes beyond plain settings, and
only once per content, because the validated result is cached in `.planc`.
"""

import os
lazy from collections.abc import Mapping
lazy from typing import Any

from planc.config import CONFIG, PLAIN, Config, ConfigError, config_path
from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text
lazy from planc.config.cache import validated_settings

MAX_CONFIG_BYTES = 1024 * 1024
"""The size limit of planc.yaml."""


def load_config(root: str | os.PathLike[str]) -> Config:
    """Load planc.yaml from `root`. Raise a ConfigError that lists all of its errors."""
    path = config_path(root)
    try:
        size = os.path.getsize(path)
        # Reading a pipe or a device could block forever.
        if size > MAX_CONFIG_BYTES or not os.path.isfile(path):
            raise ConfigError(f"{CONFIG} is not a regular file or is too large")
        with open(path, "rb") as file:
            data = file.read()
        if data.isascii() and (plain := read_plain(data.decode())) is not None:
            return _from_settings(plain)
        text = decode_text(data)
    except FileNotFoundError:
        return Config()
    except NotText as error:
        raise ConfigError(f"{CONFIG}:{error.line}: the file {error}; {SAVE_AS_UTF8}") from None
    except OSError as error:
        raise ConfigError(f"{CONFIG} cannot be read: {error}") from error
    return _from_settings(validated_settings(root, text))


def _from_settings(settings: Mapping[str, Any]) -> Config:
    return Config(**settings)


def read_plain(text: str) -> dict[str, str] | None:
    """Parse a file that has only `name: word` lines and comments. Return None for any other file.

    This avoids the YAML library, whose import takes longer than checking a plan.
    """
    found: dict[str, str] = {}
    for line in text.splitlines():
        name, colon, value = line.partition(": ")
        value = value.strip()
        if not line.strip() or line.startswith("#"):
            continue
        if not colon or name not in PLAIN or name in found or not _is_plain_scalar(value):
            return None
        found[name] = value
    return found


def _is_plain_scalar(text: str) -> bool:
    """Return whether YAML would parse this text as the identical string."""
    letters = text.replace("/", "").replace("_", "").replace("-", "")
    special = text.lower() in ("yes", "no", "on", "off", "true", "false", "null", "y", "n")
    has_plain_ends = text[:1].isalpha() and text[-1:].isalpha() and "//" not in text
    return letters.isascii() and letters.isalpha() and has_plain_ends and not special
