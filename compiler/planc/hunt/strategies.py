"""Ways in which distributed systems are known to be broken, each a family of schedules.

A schedule follows one of them, with few kinds of faults: all at once would hide each other (swarm
testing, Groce et al. 2012). None knows a protocol; they know leaders, and that a status changes.
"""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from planc.hunt.fault_model import DOWN, Arena
from planc.hunt.schedule import Strike, in_order
from planc.hunt.schedule_builder import Dealer

Tactic = Callable[[Dealer], None]
_GONE = ("crash", "crash", "restart", "lose_unsynced", "lose_unsynced")
_CUT_OFF = ("partition", "partition", "partition", "partition_one_way", "isolate")


def scatter(deal: Dealer) -> None:
    """Plain chance: faults of a few kinds, in rows side by side."""
    every = (*_GONE, *_CUT_OFF, "pause", *sorted(deal.arena.drawn))
    kinds = [deal.kind(*every) for _ in range(deal.random.randint(2, 4))]
    for _ in range(deal.random.choice((1, 2, 2, 3))):
        deal.begin()
        while deal.goes_on():
            kind = deal.random.choice(kinds)
            lasts = deal.time(0.1 if kind in DOWN else 1, 4)
            deal.strike(kind, deal.somebody(), lasts)
            deal.wait(lasts + deal.time(0.2, 2))


def stack(deal: Dealer) -> None:
    """One node is cut off and misled about time, or loses its memory meanwhile: leases."""
    while deal.goes_on():
        kind = deal.kind("pause", "pause", "skew", "skew", deal.kind(*_GONE))
        who, lasts = deal.somebody(), deal.time(2, 4)
        deal.strike(deal.kind("partition"), who, longer := lasts + deal.time(1, 2), chained=True)
        if kind in DOWN:
            deal.wait(deal.time(0.1, 0.5))
        deal.strike(kind, who, lasts, chained=True)
        deal.wait(longer + deal.time(0.5, 1.5))


def lost_answers(deal: Dealer) -> None:
    """What is asked arrives, and nobody hears of it: retries that count twice."""
    kind = deal.kind("partition_one_way", "partition_one_way", "cut", "pause")
    between = deal.kind(*_GONE) if deal.random.random() < 0.4 else ""
    while deal.goes_on():
        lasts = deal.time(0.3, 1) if kind == "cut" else deal.time(1, 3)
        deal.strike(kind, deal.somebody(), lasts)
        deal.wait(lasts // 2)
        deal.strike(between, deal.random.choice(deal.arena.nodes), deal.time(0.02, 0.3))
        deal.wait(lasts // 2 + deal.time(0.2, 1))


def late_answers(deal: Dealer) -> None:
    """What a node hears is old, and then nobody hears it: leases that begin with the answer."""
    while deal.goes_on():
        who = deal.somebody()
        deal.delay("others", who, late := deal.time(0.1, 0.7), lasts := deal.time(2.5, 4))
        deal.wait(late + deal.time(0.05, 0.5))
        deal.strike(deal.kind("partition_one_way"), who, lasts, chained=True)
        deal.wait(lasts + deal.time(0.5, 1.5))


def comeback(deal: Dealer) -> None:
    """A leader is deposed, and may lead again before the answers of its last follower arrive."""
    follower, lasts = deal.random.choice(deal.arena.nodes), deal.time(1, 1.3)
    deal.strike(deal.kind("partition"), f"{deal.leader}, {follower}", lasts, chained=True)
    deal.wait(early := deal.time(0.2, 0.6))
    deal.delay(follower, "others", deal.time(2, 3), deal.time(2, 3))
    deal.wait(lasts - early + deal.time(0.15, 0.3))
    deal.strike(deal.kind("crash", "pause"), deal.leader, deal.time(2, 3), chained=True)


def laggard(deal: Dealer) -> None:
    """A node falls behind, and is back just when another one goes."""
    first, second = (deal.kind(*_GONE, *_CUT_OFF, "pause") for _ in range(2))
    while deal.goes_on():
        deal.strike(first, deal.random.choice(deal.arena.nodes), lasts := deal.time(1, 7))
        deal.wait(lasts + deal.time(0.01, 0.2))
        deal.strike(second, deal.somebody(), lasts := deal.time(1.5, 3))
        deal.wait(lasts + deal.time(0.3, 1))


def blackout(deal: Dealer) -> None:
    """Again and again nodes have only what is on their disks: all at once, where they must."""
    kind = deal.kind(*_GONE)
    together = deal.bears_all(kind) and deal.random.random() < 0.6
    while deal.goes_on():
        deal.strike(
            kind, deal.everybody if together else deal.somebody(), lasts := deal.time(0.05, 0.5)
        )
        deal.wait(lasts + (deal.time(2, 4) if together else deal.time(0.5, 2)))


def relapse(deal: Dealer) -> None:
    """One node dies again and again while it catches up, with time for it between two writes."""
    kind, who = deal.kind("crash", "crash", "lose_unsynced"), deal.random.choice(deal.arena.nodes)
    deal.background("slow_disk", who)
    while deal.goes_on():
        deal.strike(kind, who, lasts := deal.time(0.05, 0.5))
        deal.wait(lasts + deal.time(1, 3))


def succession(deal: Dealer) -> None:
    """Each leader is gone before it has finished what the one before began."""
    kind, heir = deal.kind(*["partition"] * 5, "crash", "pause"), deal.changed("leaders", "role")
    while deal.goes_on():
        deal.strike(kind, deal.leader, deal.time(2, 3), chained=True)
        deal.strike(kind, heir, deal.time(3, 6), chained=True)
        deal.strike(deal.kind("slow"), heir, deal.time(1, 2), chained=True)
        deal.wait(deal.time(0.6, 2))
        deal.strike(kind, deal.leader, lasts := deal.time(4, 6), chained=True)
        deal.wait(lasts + deal.time(3, 4))


def amnesia(deal: Dealer) -> None:
    """A node restarts right after it has taken a step, while the others still count on it."""
    kind = deal.kind("crash", "crash", "lose_unsynced")
    group = deal.random.choice(("followers", "followers", "followers", "nodes", "leaders"))
    who = deal.changed(group, deal.random.choice(deal.arena.steps or ("role",)))
    rests = deal.random.random() < 0.2
    while deal.goes_on():
        deal.strike(kind, deal.leader, lasts := deal.time(0.02, 0.3), chained=True)
        deal.wait(lasts + 10)
        deal.strike(kind, who, lasts := deal.time(0.002, 0.03), chained=True)
        deal.wait(deal.time(0.8, 1.5) if rests else lasts + 1)


SIZES: dict[Tactic, int] = {amnesia: 3, succession: 3, comeback: 5}
"""The fewest nodes that a tactic needs: of so few each one decides an election."""


def tactics_for(arena: Arena, *, exact: bool = True, largest: int = 0) -> list[Tactic]:
    """Return those that can be played there, or on its `largest` size, as often as they have turns.

    Elections need luck, which the short runs of an `exact` backend can afford. Real servers have
    few runs, and write their files beside their work.
    """
    crashes = arena.drawn.intersection(DOWN) and arena.bearable
    found: list[Tactic] = [scatter, stack, lost_answers, laggard]
    found += [blackout, *[relapse] * (1 if exact else 4)] if crashes else []
    if arena.has_leader and len(arena.nodes) > 1:
        elections: list[Tactic] = [succession, amnesia] if crashes else [succession]
        elections += [comeback] if max(len(arena.nodes), largest) >= SIZES[comeback] else []
        found += [late_answers, *elections * (3 if exact else 1)]
    return found


def deal(random: Random, arena: Arena, tactic: Tactic, tempo: int, room: int) -> tuple[Strike, ...]:
    """Draw a schedule whose faults end within `room` milliseconds, in the order of time."""
    dealer = Dealer(random, arena, tempo, room)
    # On slow links there is time between a message and its answer, and somebody is behind.
    if tactic in (succession, amnesia):
        dealer.background("slow", dealer.everybody, (0.12, 0.3))
    elif tactic not in (comeback, late_answers, relapse) and random.random() < 0.6:
        dealer.background(
            "slow", random.choice((dealer.everybody, dealer.everybody, random.choice(arena.nodes)))
        )
    dealer.begin()
    tactic(dealer)
    if all(each.is_background for each in dealer.strikes):
        scatter(dealer)
    return in_order(dealer.strikes)
