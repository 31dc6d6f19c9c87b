"""Pairs of one plan that is run in two ways."""

from dataclasses import replace
from random import Random

from .. import problems
from ..case import Way
from ..law import Cases, Demand, Law, named


def pytest(rng: Random) -> Cases:
    case = problems.broken_or_healthy(rng)
    return case, replace(case, way=Way.PYTEST)


def pytest_after_a_fault(rng: Random) -> Cases:
    case = rng.choice((problems.lasting_errors, problems.no_problem, problems.forgetting))(rng)
    return case, replace(case, way=Way.PYTEST)


def recheck(rng: Random) -> Cases:
    case = problems.broken_or_healthy(rng)
    return case, replace(case, way=Way.RECHECK)


def recheck_of_shards(rng: Random) -> Cases:
    case = problems.broken_or_healthy_shards(rng)
    return case, replace(case, way=Way.RECHECK)


def local(rng: Random) -> Cases:
    """The defect is one that no timing can hide, and that planc need not wait out."""
    case = rng.choice((problems.errors, problems.damage, problems.wrong_answers))(rng)
    if case.problem != "errors" and rng.random() < 0.3:
        case = replace(case, defect=None, problem="none")
    return case, replace(case, way=Way.LOCAL)


LAW = Law(
    "way-of-running",
    "The way of running does not matter.",
    Demand.SAME_VERDICT,
    named(pytest, pytest_after_a_fault, recheck, recheck_of_shards),
    real_time_variations=named(local),
)
