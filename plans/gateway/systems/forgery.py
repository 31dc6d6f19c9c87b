"""Generators of forged tokens."""

from __future__ import annotations

import jwt


def token(good: dict[str, str], flaw: str) -> str:
    """Derive a flawed token from a valid one. It names the administrator, who has all
    permissions.
    """
    header = {"kid": jwt.get_unverified_header(good["token"])["kid"]}
    claims = {**jwt.decode(good["token"], options={"verify_signature": False}), "sub": "admin"}
    head, _, signature = good["token"].split(".")
    match flaw:
        case "needs no signature":
            return jwt.encode(claims, "", "none", headers=header)
        case "is signed with another key":
            return jwt.encode(claims, b"another key, as long as ours is!", "HS256", headers=header)
        case "names another person":
            changed = jwt.encode(claims, b"another key, as long as ours is!").split(".")[1]
            return f"{head}.{changed}.{signature}"
        case "is cut short":
            return good["token"][:-8]
        case "is for renewal":
            return good["refresh"]
        case _:
            return "open sesame"
