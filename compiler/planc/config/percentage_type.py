"""Percentage type for planc.yaml, such as `99.5%`. As in plans, the unit is required."""

import re
from typing import Annotated, Any

from pydantic import BeforeValidator

_PERCENT = re.compile(r"(\d+(?:\.\d+)?)\s*%")


def parse_share(value: Any) -> float:
    if isinstance(value, str) and (found := _PERCENT.fullmatch(value.strip())):
        share = float(found.group(1)) / 100
        if share <= 1:
            return share
        raise ValueError(f"`{value}` is out of range; write at most 100%")
    if isinstance(value, int | float) and not isinstance(value, bool):
        raise ValueError(f"{value:g} has no unit; write {value * (100 if value <= 1 else 1):g}%")
    raise ValueError(f"`{value}` is not a percentage; write one such as 98%")


Share = Annotated[float, BeforeValidator(parse_share)]
