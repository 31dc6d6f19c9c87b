"""The verdict on `levels off`."""

from planc_runtime.checkers.growth_trend import Trend, trend_of
from planc_runtime.engine.record.claims import NoGrowth
from planc_runtime.history.verdict import Result, Verdict

LEVEL = (Trend.SETTLED, Trend.LEVEL)
_WANTED = "it stops growing with the repetitions"
_SHOWN = 40


def judge_growth(claim: NoGrowth) -> Verdict:
    trend, name = trend_of(claim.samples), claim.subject
    texts = [f"{each:.12g}" for each in claim.samples]
    evidence = [f"samples: {'... ' * (len(texts) > _SHOWN)}{' '.join(texts[-_SHOWN:])}"]
    data = {"samples": list(claim.samples)}
    course = f"from {texts[0]} to {texts[-1]} in {len(texts)} samples" if texts else ""
    if trend is Trend.GROWING and not claim.cut_short:
        measured = f"{name} grew {course}, and was still growing"
        return Verdict(Result.FAILED, measured, _WANTED, evidence, data, symptom="leak")
    if not claim.doubt and trend in LEVEL:
        return Verdict(Result.PASSED, f"{name} went {course}, and is level", _WANTED, (), data)
    advice = claim.cut_short or "repeat it more often"
    doubt = claim.doubt or f"{name} went {course}, and may still grow; {advice}"
    return Verdict(Result.INCONCLUSIVE, doubt, _WANTED, evidence if texts else (), data)
