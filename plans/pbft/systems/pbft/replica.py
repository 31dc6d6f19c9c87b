"""The PBFT protocol of one replica, without network or disk I/O.

Decisions are sequential. The primary of a view proposes the next requests, all replicas prepare the
proposal, and they commit it once a quorum has prepared it. A quorum of commits is both the decision
and its proof. A lagging replica therefore needs no checkpoint: it accepts proven decisions from any
replica.

When a request waits too long, replicas send a complaint (a view-change message). A quorum of
complaints starts the next view. The complaints show what may have been decided, and the new primary
must propose exactly that. Two conflicting votes convict a replica, and the others then ignore it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from typing import Any

from .signing import Message, Wire, digest_of, opened, sign

BATCH = 10
"""The maximum number of requests in one decision."""
REMEMBERED = 200
"""The number of decisions whose votes are kept to detect equivocation."""

VOTES = ("propose", "prepare", "commit")


class Replica:
    def __init__(
        self,
        name: str,
        names: list[str],
        planted: frozenset[str],
        patience: float,
        post: Callable[[Message, str | None], None],
        decided: Callable[[int, str], None],
    ) -> None:
        """`post` sends a message to one replica or to all others. `decided` receives each
        decision.
        """
        self.name, self.names, self.planted = name, names, planted
        self.post, self.decided = post, decided
        self.patience = patience
        """Seconds that a request may wait before the primary is suspected."""
        self.liars = (len(names) - 1) // 3
        # Correct: any two quorums share an honest replica, and the honest ones alone form a quorum.
        self.quorum = 2 * self.liars + 1
        if "small_quorum" in planted:
            self.quorum = self.liars + 1
        elif "waits_for_all" in planted:
            self.quorum = len(names)
        self.data: dict[str, Any] = {}
        self.decisions: list[dict[str, list[Wire]]] = []
        self.replies: dict[str, Message] = {}
        """The last reply to each client."""
        self.waiting: dict[str, tuple[float, Message]] = {}
        """The pending request of each client, with its arrival time."""
        self.votes: dict[tuple[str, int, int, str], Message] = {}
        """Keyed by kind, view, number and voter."""
        self.prepared: list[Wire] = []
        """The prepared certificate for the next decision: the proposal, then the votes."""
        self.view = self.wanted = 0
        """The current view and the requested view. The replica does not vote while they differ."""
        self.view_since = 0.0
        self.opening: Message | None = None
        self.bound: tuple[int, list[Wire]] = (0, [])
        """The decision that this view must start with, keyed by its number."""
        self.complaints: dict[str, Message] = {}
        self.culprits: dict[str, list[Wire]] = {}
        """The convicted replicas, each with its two conflicting votes."""
        self.stuck_at = 0

    @property
    def next(self) -> int:
        return len(self.decisions) + 1

    def primary(self, view: int) -> str:
        return self.names[view % len(self.names)]

    def say(self, kind: str, to: str | None = None, **said: Any) -> None:
        """Sign and send a message. A broadcast is also delivered locally."""
        message = sign(self.name, kind, **said)
        self.post(message, to)
        if to is None:
            self.hear(message)

    def hear(self, message: Message) -> None:
        """Handle an authentic message. Raise ValueError, LookupError or TypeError if malformed."""
        # Correct: ignore convicted replicas.
        if message.by in self.culprits and "ignores_convictions" not in self.planted:
            return
        if message.kind in VOTES:
            self.count(message)
        elif message.kind in ("request", "complain", "open", "here", "decisions", "accuse"):
            getattr(self, f"on_{message.kind}")(message)

    # Normal operation.

    def on_request(self, request: Message) -> None:
        last = self.replies.get(request.by)
        if last is not None and request.serial <= last.serial:
            if request.serial == last.serial:
                self.post(last, request.by)
            return
        if request.by not in self.waiting or self.waiting[request.by][1].serial < request.serial:
            self.waiting[request.by] = time.monotonic(), request
        self.propose()

    def propose(self) -> None:
        """As the primary, propose the next decision once the previous one is made."""
        place = ("propose", self.view, self.next, self.name)
        if self.primary(self.view) != self.name or self.wanted > self.view or place in self.votes:
            return
        number, requests = self.bound
        if number != self.next:
            requests = [request.wire for _, request in self.waiting.values()][:BATCH]
        if requests:
            self.vote("propose", digest_of(requests), requests=requests)

    def vote(self, kind: str, digest: str, **more: Any) -> None:
        self.say(kind, view=self.view, number=self.next, digest=digest, **more)

    def count(self, vote: Message) -> None:
        if abs(vote.number - self.next) > REMEMBERED:
            return
        known = self.votes.setdefault((vote.kind, vote.view, vote.number, vote.by), vote)
        if known.digest != vote.digest:
            self.accuse([known.wire, vote.wire])
        elif vote.number == self.next and vote.view == self.view:
            self.proceed()

    def agreeing(self, kind: str, digest: str) -> list[Wire]:
        """Return the votes of this view for a digest as the next decision."""
        votes = (self.votes.get((kind, self.view, self.next, name)) for name in self.names)
        return [vote.wire for vote in votes if vote is not None and vote.digest == digest]

    def proceed(self) -> None:
        """Advance the next decision as far as its votes allow."""
        number, view = self.next, self.view
        proposal = self.votes.get(("propose", view, number, self.primary(view)))
        if self.wanted > view or proposal is None or not self.acceptable(proposal):
            return
        digest = proposal.digest
        prepares, commits = self.agreeing("prepare", digest), self.agreeing("commit", digest)
        if len(commits) >= self.quorum:
            self.decide(proposal.requests, commits)
        elif ("prepare", view, number, self.name) not in self.votes:
            self.vote("prepare", digest)
        elif len(prepares) >= self.quorum and (
            ("commit", view, number, self.name) not in self.votes
        ):  # fmt: skip
            self.prepared = [proposal.wire, *prepares]
            self.vote("commit", digest)

    def acceptable(self, proposal: Message) -> bool:
        """Return whether a proposal is signed by its clients and valid for this view."""
        # Correct: verify client signatures, so that a primary cannot forge requests.
        trusting = "unverified_requests" in self.planted
        for request in proposal.requests:
            opened(request, trusting)
        number, requests = self.bound
        bound = number == proposal.number and proposal.digest != digest_of(requests)
        return digest_of(proposal.requests) == proposal.digest and not bound

    def decide(self, requests: list[Wire], commits: list[Wire]) -> None:
        self.decisions.append({"requests": requests, "commits": commits})
        self.decided(len(self.decisions), digest_of(requests))
        self.prepared = []
        for request in requests:
            self.carry_out(opened(request, trusting=True))
        if len(self.decisions) % REMEMBERED == 0:
            old = self.next - REMEMBERED
            self.votes = {place: vote for place, vote in self.votes.items() if place[2] > old}
        self.propose()
        self.proceed()

    def carry_out(self, request: Message) -> None:
        last = self.replies.get(request.by)
        # Correct: execute a request once, however often it is proposed.
        if last is not None and request.serial <= last.serial and "no_dedup" not in self.planted:
            return
        match request.do:
            case ["write", key, value]:
                self.data[key] = value
        result = self.data.get(request.do[1])
        reply = sign(self.name, "reply", to=request.by, serial=request.serial, result=result)
        self.replies[request.by] = reply
        if request.by in self.waiting and self.waiting[request.by][1].serial <= request.serial:
            del self.waiting[request.by]
        self.post(reply, request.by)

    # View changes.

    def complain(self, view: int) -> None:
        """Leave the view, and broadcast the last decision and any prepared proposal."""
        while self.primary(view) in self.culprits and "ignores_convictions" not in self.planted:
            view += 1
        print(f"{self.name} complains of {self.primary(self.wanted)}, and wants view {view}")
        self.wanted, self.view_since = view, time.monotonic()
        last = self.decisions[-1]["commits"] if self.decisions else []
        # Correct: what a quorum has prepared may have been decided elsewhere.
        prepared = [] if "drops_prepared_requests" in self.planted else self.prepared
        self.say("complain", view=view, number=self.next - 1, last=last, prepared=prepared)

    def on_complain(self, complaint: Message) -> None:
        known = self.complaints.get(complaint.by)
        if complaint.view <= self.view or (known is not None and known.view >= complaint.view):
            return
        self.check_complaint(complaint)
        self.complaints[complaint.by] = complaint
        views = sorted((each.view for each in self.complaints.values()), reverse=True)
        # Correct: join after f+1 complaints, because at least one of them is honest.
        enough = 1 if "view_change_on_one_vote" in self.planted else self.liars + 1
        if len(views) >= enough and views[enough - 1] > self.wanted:
            self.complain(views[enough - 1])
        same = [each.wire for each in self.complaints.values() if each.view == self.wanted]
        opens = self.wanted > self.view and self.primary(self.wanted) == self.name
        if opens and len(same) >= self.quorum:
            self.say("open", view=self.wanted, complaints=same)

    def check_complaint(self, complaint: Message) -> None:
        if complaint.number:
            self.check_quorum("commit", complaint.last, number=complaint.number)
        if complaint.prepared:
            proposal, *prepares = complaint.prepared
            first = opened(proposal)
            place = {"view": first.view, "number": first.number, "digest": first.digest}
            self.check_quorum("prepare", prepares, **place)
            if digest_of(first.requests) != first.digest:
                raise ValueError("another proposal than was prepared")

    def check_quorum(self, kind: str, votes: Iterable[Wire], **wanted: Any) -> None:
        """Raise ValueError unless a quorum has voted for the same thing."""
        found = [opened(vote) for vote in votes]
        same = {(vote.kind, vote.view, vote.number, vote.digest) for vote in found}
        right = all(vote.said[field] == value for vote in found for field, value in wanted.items())
        voters = {vote.by for vote in found} & set(self.names)
        if len(voters) < self.quorum or len(same) > 1 or found[0].kind != kind or not right:
            raise ValueError(f"no quorum of {kind}")

    def on_open(self, opening: Message) -> None:
        complaints = [opened(complaint) for complaint in opening.complaints]
        voters = {each.by for each in complaints if each.view == opening.view} & set(self.names)
        if opening.view < max(self.wanted, self.view + 1) or len(voters) < self.quorum or (
            opening.by != self.primary(opening.view)
        ):  # fmt: skip
            return
        for complaint in complaints:
            self.check_complaint(complaint)
        self.view = self.wanted = opening.view
        self.view_since, self.opening = time.monotonic(), opening
        print(f"{self.name} follows {opening.by} in view {opening.view}")
        done = max(complaint.number for complaint in complaints)
        proposals = [opened(each.prepared[0]) for each in complaints if each.prepared]
        open_ones = [each for each in proposals if each.number == done + 1]
        newest = max(open_ones, key=lambda each: each.view, default=None)
        self.bound = (done + 1, newest.requests) if newest is not None else (0, [])
        self.propose()
        self.proceed()

    # Recovery from lost messages and Byzantine replicas.

    def tick(self) -> None:
        """Run the periodic tasks: announce progress, retransmit, and suspect the primary."""
        self.say("here", view=self.view, number=self.next - 1)
        if self.stuck_at == self.next and self.wanted == self.view:
            self.show_votes()
        begun = any(number == self.next for _, _, number, _ in self.votes)
        self.stuck_at = self.next if begun else 0
        mine = self.complaints.get(self.name)
        if mine is not None and self.wanted > self.view:
            self.post(mine, None)
        now = time.monotonic()
        for since, request in self.waiting.values():
            if now - since > self.patience / 2:
                self.post(request, self.primary(self.view))
        oldest = min((since for since, _ in self.waiting.values()), default=now)
        late = now - max(oldest, self.view_since) > self.patience
        heard = [each for each in self.complaints.values() if each.view >= self.wanted]
        # Correct: replace a primary that makes no progress.
        if "no_view_change" not in self.planted and late and (
            self.wanted == self.view or len(heard) >= self.quorum
        ):  # fmt: skip
            self.complain(self.wanted + 1)

    def show_votes(self, decided: str = "") -> None:
        """Send all votes for the next decision, except those for what was decided.

        The votes of other replicas are included, because that exposes equivocation.
        """
        for (_, _, number, _), vote in list(self.votes.items()):
            if number == self.next and vote.digest != decided:
                self.post(vote, None)

    def on_here(self, here: Message) -> None:
        """Send a lagging replica what it has missed."""
        if here.number < self.next - 1:
            missing = self.decisions[here.number : here.number + BATCH]
            self.say("decisions", to=here.by, decisions=missing)
        if here.view < self.view and self.opening is not None:
            self.post(self.opening, here.by)

    def on_decisions(self, message: Message) -> None:
        for decision in message.decisions:
            requests, commits = decision["requests"], decision["commits"]
            # Correct: a decision needs its votes as proof, regardless of the sender.
            if "unverified_decisions" not in self.planted:
                first = opened(commits[0])
                if first.number != self.next:
                    continue
                self.check_quorum("commit", commits, number=self.next, digest=digest_of(requests))
            self.show_votes(digest_of(requests))
            self.decide(requests, commits)

    def accuse(self, proof: list[Wire]) -> None:
        culprit = opened(proof[0], trusting=True).by
        if culprit in self.culprits:
            return
        self.culprits[culprit] = proof
        print(f"{self.name} convicts {culprit}, who has signed", *(vote[0][:90] for vote in proof))
        self.say("accuse", proof=proof)
        if self.primary(self.wanted) == culprit and "ignores_convictions" not in self.planted:
            self.complain(self.wanted + 1)

    def on_accuse(self, accusation: Message) -> None:
        # Correct: an accusation must hold two votes that the accused has signed.
        trusting = "unverified_accusations" in self.planted
        one, other = (opened(vote, trusting) for vote in accusation.proof)
        places = {(vote.by, vote.kind, vote.view, vote.number) for vote in (one, other)}
        if len(places) == 1 and one.kind in VOTES and one.digest != other.digest:
            self.accuse(accusation.proof)
