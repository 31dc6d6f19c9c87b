"""The Raft protocol as a deterministic state machine, driven by requests, responses and time.

It has no I/O and no clock. Every method receives the time, updates the node's state and queues
outgoing requests in `outbox`. The caller must persist `term`, `voted_for` and `log` before it sends
anything that the call produced. Equal inputs give equal states, so a test can replay every schedule
in the paper.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable

from .log import Log
from .messages import (
    Append,
    AppendReply,
    Command,
    Entry,
    Install,
    InstallReply,
    Reply,
    Request,
    Snapshot,
    Vote,
    VoteReply,
)
from .state import Members, Progress, Read, Role, Timing


class Raft:
    def __init__(
        self,
        name: str,
        initial: Iterable[str],
        stored: tuple[int, str | None, Log],
        *,
        random: Callable[[], float],
        timing: Timing,
        planted: frozenset[str] = frozenset(),
    ) -> None:
        self.name = name
        self.term, self.voted_for, self.log = stored
        self._members = Members(list(initial), self.log, planted)
        self.timing, self.planted, self._random = timing, planted, random
        self.role = Role.FOLLOWER
        self.leader: str | None = None
        self.commit = self.log.snapshot.index
        self.outbox: list[tuple[str, Request]] = []
        self.joining: str | None = None
        """A node that receives the log but is not yet a member (thesis 4.2.1)."""
        self._progress: dict[str, Progress] = {}
        self._votes: set[str] = set()
        self._canvassing = False
        """The node is requesting pre-votes and has not incremented its term."""
        self._round = 0
        self._ticks = 0
        self._first_of_term = 0
        self._heard_leader = float("-inf")
        self._election_due = 0.0
        self._heartbeat_due = 0.0

    # --- time -----------------------------------------------------------------------------------

    @property
    def due(self) -> float:
        """The time at which `tick` must next be called."""
        return self._heartbeat_due if self.role is Role.LEADER else self._election_due

    def start(self, now: float) -> None:
        self._wait_for_leader(now)

    def tick(self, now: float) -> None:
        if now < self.due:
            return
        self._ticks += 1
        if self.role is not Role.LEADER:
            self._canvass(now)
            return
        if not self._followed_by_quorum(now):
            self._become_follower(self.term, None, now)
        if self.role is Role.LEADER:
            self._broadcast(now)

    def _wait_for_leader(self, now: float) -> None:
        self._election_due = now + self.timing.election * (1 + self._random())

    # --- elections ------------------------------------------------------------------------------

    def _canvass(self, now: float) -> None:
        """Request pre-votes, so that a partitioned node does not increment the term."""
        self._wait_for_leader(now)
        if self.name in self.members:
            self.role, self.leader, self._canvassing = Role.CANDIDATE, None, True
            self._ask_for_votes(self.term + 1, now)

    def _stand_for_election(self, now: float) -> None:
        self.term, self.voted_for, self._canvassing = self.term + 1, self.name, False
        self._wait_for_leader(now)
        self._ask_for_votes(self.term, now)

    def _ask_for_votes(self, term: int, now: float) -> None:
        self._votes = set()
        log = self.log
        ask = Vote(term, self.name, log.last_index, log.last_term, self._canvassing)
        self.outbox += [(peer, ask) for peer in self.members if peer != self.name]
        self._count_vote(self.name, now)

    def _count_vote(self, voter: str, now: float) -> None:
        self._votes.add(voter)
        if not self._members.is_quorum(self._votes):
            return
        if self._canvassing:
            self._stand_for_election(now)
        else:
            self._become_leader(now)

    def _vote(self, ask: Vote, now: float) -> VoteReply:
        if self._has_leader(now):
            return VoteReply(self.term, False)
        if not ask.pre:
            self._observe(ask.term, now)
        # Correct: the candidate's log must be at least as up to date as the voter's.
        up_to_date = (ask.last_term, ask.last_index) >= (self.log.last_term, self.log.last_index)
        up_to_date = up_to_date or "vote_for_outdated_log" in self.planted
        if ask.pre:
            return VoteReply(self.term, ask.term > self.term and up_to_date)
        # Correct: cast one vote per term, and repeat it if the request is retried.
        free = self.voted_for in (None, ask.candidate) or "two_votes_per_term" in self.planted
        granted = ask.term == self.term and free and up_to_date
        if granted:
            self.voted_for = ask.candidate
            self._wait_for_leader(now)
        return VoteReply(self.term, granted)

    def _has_leader(self, now: float) -> bool:
        """A node with a live leader does not vote for another (thesis 4.2.3)."""
        return self.role is Role.LEADER or now - self._heard_leader < self.timing.election

    def _vote_reply(self, peer: str, ask: Vote, reply: VoteReply, now: float) -> None:
        expected = self.term + 1 if self._canvassing else self.term
        current = ask.term == expected and ask.pre == self._canvassing
        if self.role is Role.CANDIDATE and current and reply.granted:
            self._count_vote(peer, now)

    def _become_leader(self, now: float) -> None:
        self.role, self.leader, self.joining = Role.LEADER, self.name, None
        self._progress = {}
        self._meet_members(now)
        # Correct: an entry of the new term commits the earlier entries that a majority holds
        # (5.4.2). Until then the commit index is unknown, so no read is served (6.4).
        if "read_before_first_commit" not in self.planted:
            self._first_of_term = self.log.last_index + 1
            self.propose({"op": "noop"}, now)
        self._broadcast(now)

    def _become_follower(self, term: int, leader: str | None, now: float) -> None:
        # Correct: a leader steps down when it sees a higher term or loses its majority.
        if self.role is Role.LEADER and "no_step_down" in self.planted:
            return
        if term > self.term:
            self.term, self.voted_for = term, None
        if self.role is Role.LEADER:
            self._wait_for_leader(now)
        self.role, self.leader, self._canvassing = Role.FOLLOWER, leader, False

    def _observe(self, term: int, now: float) -> None:
        if term > self.term:
            self._become_follower(term, None, now)

    # --- replication: the leader ----------------------------------------------------------------

    def propose(self, command: Command, now: float) -> Entry | None:
        """Append a command. Return None if this node is not the leader."""
        if self.role is not Role.LEADER:
            return None
        entry = self.log.append(self.term, command)
        if command["op"] == "config":
            self._members.learn()
            self._meet_members(now)
        for peer, progress in self._progress.items():
            if progress.busy_since is None:
                self._replicate(peer, now)
        self._advance_commit(now)
        return entry

    def _broadcast(self, now: float) -> None:
        """Start a heartbeat round. A response to it confirms that the follower still follows."""
        self._round += 1
        self._heartbeat_due = now + self.timing.heartbeat
        for peer in self._progress:
            self._replicate(peer, now)

    def _replicate(self, peer: str, now: float) -> None:
        progress = self._progress[peer]
        lost = progress.busy_since is None or now - progress.busy_since >= self.timing.heartbeat
        if progress.next > self.log.snapshot.index:
            self._send_entries(peer, progress, self.timing.batch if lost else 0, now)
        elif lost:
            progress.busy_since = now
            install = Install(
                self.term, self.name, self._round, self._lease_clock(now), self.log.snapshot
            )
            self.outbox.append((peer, install))

    def _send_entries(self, peer: str, progress: Progress, limit: int, now: float) -> None:
        entries = self.log.slice(progress.next, limit)
        if entries:
            progress.busy_since = now
        prev = progress.next - 1
        ask = Append(
            term=self.term,
            leader=self.name,
            prev_index=prev,
            prev_term=self.log.term(prev) or 0,
            commit=self.commit,
            round=self._round,
            sent=self._lease_clock(now),
            entries=entries,
        )
        self.outbox.append((peer, ask))

    def _append_reply(self, peer: str, ask: Append, reply: AppendReply, now: float) -> None:
        progress = self._progress[peer]
        if reply.success:
            self._stored(peer, ask.prev_index + len(ask.entries), now)
        elif progress.match < ask.prev_index == progress.next - 1:
            progress.next = max(progress.match + 1, min(reply.hint, ask.prev_index))
            progress.busy_since = None
            self._replicate(peer, now)

    def _stored(self, peer: str, index: int, now: float) -> None:
        progress = self._progress[peer]
        if index > progress.match:
            progress.match, progress.busy_since = index, None
            progress.next = max(progress.next, index + 1)
            self._advance_commit(now)
        if peer == self.joining and progress.match >= self.commit and self.members_settled:
            self.joining = None
            self.propose({"op": "config", "members": sorted([*self.members, peer])}, now)
        if progress.busy_since is None and progress.next <= self.log.last_index:
            self._replicate(peer, now)

    def _advance_commit(self, now: float) -> None:
        for index in range(self.log.last_index, self.commit, -1):
            # Correct: only an entry of the current term is committed by counting replicas (figure
            # 8).
            if self.log.term(index) != self.term and "commit_old_term" not in self.planted:
                return
            holders = {p for p, progress in self._progress.items() if progress.match >= index}
            # Correct: respond once a majority has stored the entry, without waiting for the rest.
            if "waits_for_all" in self.planted and not holders.issuperset(
                set(self.members) - {self.name}
            ):
                continue
            if (
                self._members.is_quorum({*holders, self.name})
                or "ack_before_quorum" in self.planted
            ):
                self.commit = index
                self._leave_if_removed(now)
                return

    # --- replication: the follower --------------------------------------------------------------

    def _append(self, ask: Append, now: float) -> AppendReply:
        if ask.term < self.term:
            return AppendReply(self.term, False)
        self._hear_leader(ask.leader, ask.term, now)
        # Correct: accept entries only if the preceding entry matches the leader's.
        if not self._agrees(ask) and "no_log_check_on_append" not in self.planted:
            return AppendReply(self.term, False, hint=self._hint(ask.prev_index))
        self._take(ask)
        checked = ask.prev_index + len(ask.entries)
        # Correct: the log after the entries just checked may differ from the leader's.
        if "commit_past_match" in self.planted:
            checked = self.log.last_index
        # Correct: a follower applies only entries that the leader has committed.
        committed = checked if "applies_uncommitted" in self.planted else ask.commit
        self.commit = max(self.commit, min(committed, checked))
        return AppendReply(self.term, True)

    def _agrees(self, ask: Append) -> bool:
        covered = ask.prev_index < self.log.snapshot.index
        return covered or self.log.term(ask.prev_index) == ask.prev_term

    def _hint(self, prev_index: int) -> int:
        if prev_index > self.log.last_index:
            return self.log.last_index + 1
        return self.log.first_of_term(prev_index)

    def _take(self, ask: Append) -> None:
        # Correct: a late message repeats known entries. Only a conflict truncates the log.
        if "truncate_without_conflict" in self.planted:
            self.log.truncate(max(ask.prev_index, self.log.snapshot.index) + 1)
        entries = [entry for entry in ask.entries if entry.index > self.log.snapshot.index]
        for at, entry in enumerate(entries):
            known = self.log.term(entry.index)
            if known == entry.term:
                continue
            if known is not None:
                self.log.truncate(entry.index)
            self.log.extend(entries[at:])
            break
        self._members.learn()

    def _install(self, ask: Install, now: float) -> InstallReply:
        if ask.term >= self.term:
            self._hear_leader(ask.leader, ask.term, now)
            if ask.snapshot.index > self.commit:
                self.log.install(ask.snapshot)
                self.commit = ask.snapshot.index
                self._members.learn()
        return InstallReply(self.term)

    def _hear_leader(self, leader: str, term: int, now: float) -> None:
        self._heard_leader = now
        self._wait_for_leader(now)
        self._become_follower(term, leader, now)

    # --- reads ----------------------------------------------------------------------------------

    def begin_read(self, now: float) -> Read | None:
        """Record the read index, and start a round that confirms leadership."""
        if self.role is not Role.LEADER:
            return None
        index = max(self.commit, self._first_of_term)
        # Correct: only responses to messages sent after the read arrived confirm it.
        lease = {"stale_read", "clock_lease", "resume_serves_reads"} & self.planted
        if lease and self._followed_by_quorum(now):
            return Read(self.term, 0, index)
        self._broadcast(now)
        return Read(self.term, self._round, index)

    def confirmed(self, read: Read) -> bool | None:
        """Return True if leadership at the time of the read is confirmed, and None if it is
        lost.
        """
        if self.role is not Role.LEADER or read.term != self.term:
            return None
        heard = {p for p, progress in self._progress.items() if progress.round >= read.round}
        return self._members.is_quorum({*heard, self.name})

    def _followed_by_quorum(self, now: float) -> bool:
        # Correct: a leader that cannot reach a majority steps down.
        if "stale_read" in self.planted:
            return True
        since = self._lease_clock(now) - self.timing.election
        heard = {p for p, progress in self._progress.items() if progress.heard > since}
        return self._members.is_quorum({*heard, self.name})

    def _lease_clock(self, now: float) -> float:
        # Correct: use the monotonic clock, which cannot be set and advances during a pause.
        if "clock_lease" in self.planted:
            return time.time()
        if "resume_serves_reads" in self.planted:
            return self._ticks * self.timing.heartbeat
        return now

    # --- members --------------------------------------------------------------------------------

    def change_members(self, add: str | None, remove: str | None, now: float) -> str | None:
        """Start to add or remove one node. Return the reason for a refusal, or None."""
        if self.role is not Role.LEADER:
            return "not leader"
        if self.log.term(self.commit) != self.term or not self.members_settled:
            return "an earlier change is not committed yet"
        if add is not None and add not in self.members:
            self.joining = add
            self._meet_members(now)
            self._replicate(add, now)
        elif remove is not None and remove in self.members:
            self.propose({"op": "config", "members": [m for m in self.members if m != remove]}, now)
        return None

    @property
    def members(self) -> list[str]:
        return self._members.names

    @property
    def members_settled(self) -> bool:
        return self._members.settled(self.commit)

    def _meet_members(self, now: float) -> None:
        wanted = {*self.members, *([self.joining] if self.joining else [])} - {self.name}
        for peer in sorted(wanted - self._progress.keys()):
            self._progress[peer] = Progress(self.log.last_index + 1, heard=self._lease_clock(now))
        for peer in self._progress.keys() - wanted:
            del self._progress[peer]

    def _leave_if_removed(self, now: float) -> None:
        if self.members_settled and self.name not in self.members:
            self._become_follower(self.term, None, now)

    # --- incoming messages ----------------------------------------------------------------------

    def handle(self, ask: Request, now: float) -> Reply:
        """Handle a request. The response may be sent once the state is persisted."""
        if isinstance(ask, Vote):
            return self._vote(ask, now)
        if isinstance(ask, Append):
            return self._append(ask, now)
        return self._install(ask, now)

    def handle_reply(self, peer: str, ask: Request, reply: Reply, now: float) -> None:
        if reply.term > self.term:
            self._observe(reply.term, now)
            return
        if isinstance(ask, Vote):
            assert isinstance(reply, VoteReply)
            self._vote_reply(peer, ask, reply, now)
            return
        # Correct: a response counts only in the term of its request.
        current = ask.term == self.term or "delayed_reply_accepted" in self.planted
        if self.role is not Role.LEADER or not current or peer not in self._progress:
            return
        self._hear_follower(self._progress[peer], ask)
        if isinstance(ask, Install):
            self._stored(peer, ask.snapshot.index, now)
        elif isinstance(reply, AppendReply):
            self._append_reply(peer, ask, reply, now)

    def _hear_follower(self, progress: Progress, ask: Append | Install) -> None:
        progress.round = max(progress.round, ask.round)
        progress.heard = max(progress.heard, ask.sent)

    # --- snapshots ------------------------------------------------------------------------------

    def take_snapshot(self, applied: int, state: object) -> None:
        """Replace the entries up to `applied` with `state`, the result of applying them."""
        if applied <= self.log.snapshot.index:
            return
        # Correct: the snapshot's index is that of the last entry that it includes.
        index = self.log.last_index if "snapshot_at_last_index" in self.planted else applied
        members = self.log.members(applied)[1]
        # Correct: a snapshot records the members, because it replaces the configuration entries.
        if "snapshot_without_members" in self.planted:
            members = None
        snapshot = Snapshot(index, self.log.term(index) or 0, members, state)
        # Correct: keep the entries after the snapshot, whether or not they are committed.
        self.log.compact(snapshot, keep_tail="snapshot_drops_tail" not in self.planted)
