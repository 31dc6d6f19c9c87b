"""The session that a login of `auth call` has opened, and the lifetime that the service gave it."""

from __future__ import annotations

import json
import re
from base64 import urlsafe_b64decode
from collections.abc import Mapping
from dataclasses import dataclass
from math import inf
from typing import Any

from planc_runtime.interfaces.client import Reply

_MAX_AGE = re.compile(r";\s*max-age=([0-9]{1,12})", re.IGNORECASE)


@dataclass(slots=True)
class Session:
    headers: Mapping[str, str]
    began: float
    accepted: float
    """The time of the last response that did not reject it."""
    lifetime: float = inf


def stated_lifetime(login: Reply) -> float:
    """Return the seconds for which a login is valid by OAuth's `expires_in`, the claims of a JSON
    Web Token or a cookie's Max-Age. It is infinite if the response has none of them.
    """
    body, claims = login.fields.get("json"), _claims(login.value)
    cookies = str(login.fields.get("headers", {}).get("set-cookie", ""))
    # A Max-Age of 0 deletes some other cookie.
    found: list[Any] = [age for age in map(int, _MAX_AGE.findall(cookies)) if age]
    found += [body.get("expires_in")] if isinstance(body, Mapping) else []
    if all(isinstance(claims.get(name), int | float) for name in ("exp", "iat")):
        found.append(claims["exp"] - claims["iat"])
    return min((each for each in found if isinstance(each, int | float)), default=inf)


def _claims(token: Any) -> Mapping[str, Any]:
    if not isinstance(token, str) or token.count(".") != 2:
        return {}
    try:
        claims = json.loads(urlsafe_b64decode(token.split(".")[1] + "=="))
    except (ValueError, RecursionError):
        return {}
    return claims if isinstance(claims, Mapping) else {}
