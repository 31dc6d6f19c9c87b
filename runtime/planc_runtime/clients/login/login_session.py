"""The session that a login of `auth call` has opened, and the lifetime that the service gave it."""

import json
import re
from base64 import urlsafe_b64decode
from collections.abc import Mapping
from dataclasses import dataclass, replace
from math import inf
from typing import Any

from planc_runtime.clients.spec import ClientSpec
from planc_runtime.history.operation_kinds import REJECTED_SESSION
from planc_runtime.interfaces.client import Reply

_ACCEPTS = "401"
"""The status after `ok on` by which a client accepts that its sessions are rejected."""
_EXPIRY_MARGIN = 1.5
"""Seconds before its end at which a token is replaced. Services round times to whole seconds."""
_MAX_AGE = re.compile(r";\s*max-age=([0-9]{1,12})", re.IGNORECASE)


@dataclass(slots=True)
class LoginSession:
    headers: Mapping[str, str]
    began: float
    accepted: float
    """The time of the last response that did not reject it."""
    lifetime: float = inf

    def is_expiring(self, spec: ClientSpec, now: float) -> bool:
        """Return whether a client must replace its token before the service rejects it.

        A service may prolong a cookie with each response, and keep data in its session.
        """
        margin = min(_EXPIRY_MARGIN, self.lifetime / 2)
        return spec.jar is None and 0 < self.lifetime <= now - self.began + margin


def in_session(spec: ClientSpec, headers: Mapping[str, str]) -> ClientSpec:
    """Return the client for the requests of one session.

    `ok on 401` accepts a new login. It must not turn a rejected write into an acknowledged one.
    """
    return replace(spec, headers=headers, ok_on=spec.ok_on - {_ACCEPTS}, transport=None)


def after_new_login(spec: ClientSpec, reply: Reply) -> Reply:
    """Mark the reply to a request whose first session was rejected, unless the plan accepts it."""
    if _ACCEPTS not in spec.ok_on:
        reply.extra = {**(reply.extra or {}), REJECTED_SESSION: True}
    return reply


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
    except ValueError, RecursionError:
        return {}
    return claims if isinstance(claims, Mapping) else {}
