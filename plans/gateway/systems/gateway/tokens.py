"""Authentication tokens (JWT) and their rotating signing keys."""

from __future__ import annotations

import secrets
import time
from collections.abc import Set
from dataclasses import dataclass
from typing import Any

import jwt

ALGORITHM = "HS256"


class NotLetIn(Exception):
    """A token is invalid or expired."""


@dataclass
class Key:
    secret: bytes
    until: float = float("inf")
    """The expiry time."""


class Tokens:
    def __init__(self, life: float, grace: float, planted: Set[str]) -> None:
        self._life = life
        self._grace = grace
        """Seconds for which an old key is still accepted."""
        self._planted = planted
        self._keys: dict[str, Key] = {}
        self._newest = ""
        self._spent: set[str] = set()
        self.change_key()

    def change_key(self) -> None:
        # Correct: accept the old key just long enough for clients to get new tokens.
        if "drops_old_key" in self._planted:
            self._keys.clear()
        elif self._newest and "keeps_old_keys" not in self._planted:
            self._keys[self._newest].until = time.time() + self._grace
        self._newest = secrets.token_hex(4)
        self._keys[self._newest] = Key(secrets.token_bytes(32))

    def issue(self, name: str) -> dict[str, str]:
        """Return an access token and a longer-lived refresh token."""
        return {
            "token": self._sign(name, "access", self._life),
            "refresh": self._sign(name, "refresh", 10 * self._life),
        }

    def name_in(self, token: str, use: str = "access") -> str:
        """Return the owner of a token, or raise NotLetIn."""
        try:
            claims = self._verified(token)
            if claims["use"] != use:
                raise NotLetIn("this token is for something else")
            return str(claims["sub"])
        except (jwt.InvalidTokenError, KeyError, ValueError) as error:
            raise NotLetIn("this token is not valid") from error

    def renew(self, refresh: str) -> dict[str, str]:
        """Return new tokens for a single-use refresh token."""
        name = self.name_in(refresh, "refresh")
        if refresh in self._spent:
            raise NotLetIn("this token has been used")
        self._spent.add(refresh)
        return self.issue(name)

    def _sign(self, name: str, use: str, life: float) -> str:
        now = time.time()
        claims = {"sub": name, "use": use, "iat": now, "exp": now + life}
        claims["jti"] = secrets.token_hex(4)
        headers = {"kid": self._newest}
        return jwt.encode(claims, self._keys[self._newest].secret, ALGORITHM, headers)

    def _verified(self, token: str) -> dict[str, Any]:
        header = jwt.get_unverified_header(token)
        # Correct: the server chooses the algorithm and ignores the one in the token.
        if "accepts_unsigned_tokens" in self._planted and header["alg"] == "none":
            return jwt.decode(token, options={"verify_signature": False})
        key = self._keys[str(header["kid"])]
        if time.time() > key.until:
            raise NotLetIn("the key of this token is out of use")
        lasting = {"verify_exp": "no_expiry_check" not in self._planted, "verify_iat": False}
        return jwt.decode(token, key.secret, [ALGORITHM], options=lasting)
