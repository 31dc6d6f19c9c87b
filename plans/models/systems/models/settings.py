"""The settings of the coordinator, which can change while it runs."""

from __future__ import annotations

import json
from typing import Literal

from pydantic import BaseModel, ConfigDict, Field, ValidationError


class Settings(BaseModel):
    model_config = ConfigDict(strict=True, extra="forbid")
    copies: int = Field(2, ge=1, le=3)
    patience: float = Field(0.3, ge=0.05, le=5)
    """Seconds to wait for a worker."""
    shares: Literal["hash", "range"] = "hash"
    welcome: str = Field("Ask a model", min_length=1, max_length=60)


class Unusable(Exception):
    """The settings are invalid. The message gives the reason."""


def read(text: bytes, *, lenient: bool) -> Settings:
    if lenient:
        # A planted bug: accept any settings that parse.
        return Settings.model_construct(**json.loads(text))
    try:
        return Settings.model_validate_json(text)
    except ValidationError as wrong:
        first = wrong.errors(include_url=False, include_input=False)[0]
        where = ".".join(map(str, first["loc"])) or "the settings"
        raise Unusable(f"{where}: {first['msg']}") from None
