"""Byzantine behaviours that can be injected into a replica.

The replica still runs the protocol correctly. Only its outgoing messages are altered and signed
again with its own key, the only one that it has. All Byzantine replicas collude, so enough of them
can form a quorum.
"""

from __future__ import annotations

import json

from .replica import BATCH
from .signing import Message, Wire, digest_of, sign

HOOKS = ("lie", "equivocate", "replay", "silence", "corrupt_messages")


class Mouth:
    def __init__(self, name: str, names: list[str]) -> None:
        self.name, self.names = name, names
        self.hooks: set[str] = set()
        self.old: list[Wire] = []
        """The first requests that it proposed."""

    def says(self, message: Message, to: str) -> list[Message]:
        """Return the messages to send instead of the honest one."""
        if message.kind == "propose" and len(self.old) < BATCH:
            self.old += [request for request in message.requests if request not in self.old]
        if "silence" in self.hooks:
            return []
        if "corrupt_messages" in self.hooks:
            return [Message(message.wire[0], message.wire[1][::-1])]
        if message.by != self.name:
            # Forwarding the votes of others would expose it.
            return [] if "equivocate" in self.hooks else [message]
        if "lie" in self.hooks:
            return self.lies(message)
        if "equivocate" in self.hooks and message.kind in ("propose", "prepare", "commit"):
            # The last replicas receive an empty proposal.
            liars = (len(self.names) - 1) // 3
            if to in self.names[-liars:]:
                return [self.instead(message, digest=digest_of([]), requests=[])]
        if "replay" in self.hooks and message.kind == "propose":
            return [self.instead(message, digest=digest_of(self.old), requests=self.old)]
        return [message]

    def blurts(self, request: Message) -> list[Message]:
        """Return an immediate false reply, without waiting for a decision."""
        if "lie" not in self.hooks:
            return []
        return [sign(self.name, "reply", to=request.by, serial=request.serial)]

    def lies(self, message: Message) -> list[Message]:
        match message.kind:
            case "reply":
                return [self.instead(message, result="a lie")]
            case "propose":
                changed = [changed_request(request) for request in message.requests]
                return [self.instead(message, digest=digest_of(changed), requests=changed)]
            case "decisions":
                changed_ones = [
                    {**each, "requests": [changed_request(request) for request in each["requests"]]}
                    for each in message.decisions
                ]
                return [self.instead(message, decisions=changed_ones)]
            case "here":
                return [message, self.slander(), self.complaint(message)]
        return [message]

    def instead(self, message: Message, **said: object) -> Message:
        return sign(**{**message.said, **said})

    def slander(self) -> Message:
        """Accuse the next replica with forged votes."""
        victim = self.names[(self.names.index(self.name) + 1) % len(self.names)]
        own = [sign(self.name, "prepare", view=0, number=1, digest=each) for each in ("a", "b")]
        forged = [[vote.wire[0].replace(self.name, victim), vote.wire[1]] for vote in own]
        return sign(self.name, "accuse", proof=forged)

    def complaint(self, here: Message) -> Message:
        """Request a view change although the primary is healthy."""
        return sign(self.name, "complain", view=here.view + 1, number=0, last=[], prepared=[])


def changed_request(request: Wire) -> Wire:
    """Alter a client's request but keep its original signature."""
    text, signature = request
    said = json.loads(text)
    return [json.dumps({**said, "do": ["write", "forged", "a lie"]}), signature]
