"""The users of a recording, who are distinguished by the cookies that they send back."""

from collections.abc import Sequence

from planc.init.binding.offers import Page
from planc.init.binding.steps import Step

_Cookie = tuple[str, str]


def users_of(steps: Sequence[Step]) -> list[int | None]:
    """Return the number of each step's user, or None for a client that returns no cookie."""
    if not any(step.cookies or Page(step.answer).cookies for step in steps):
        return [0] * len(steps)  # A browser may have removed all cookies from its export.
    jars: dict[int, set[_Cookie]] = {}
    owners: list[int] = []
    for step in steps:
        sent = set(step.cookies)
        owner = _likeliest_owner(jars, sent, default=step.index)
        jar = jars.pop(owner, set())
        # Two requests without cookies may each have got one of the cookies that are now sent.
        while (other := _likeliest_owner(jars, sent - jar, default=owner)) != owner:
            jar |= jars.pop(other)
            owners = [owner if earlier == other else earlier for earlier in owners]
        jars[owner] = jar | set(Page(step.answer).cookies.items())
        owners.append(owner)
    returning = [owner for owner in dict.fromkeys(owners) if owners.count(owner) > 1]
    return [returning.index(owner) if owner in returning else None for owner in owners]


def _likeliest_owner(jars: dict[int, set[_Cookie]], sent: set[_Cookie], default: int) -> int:
    """Two users may have a short cookie in common, such as that of the language."""
    holders = [owner for owner in reversed(jars) if jars[owner] & sent]
    return max(
        holders,
        key=lambda owner: sum(len(value) for _, value in jars[owner] & sent),
        default=default,
    )
