"""The titles in a finding: the promise that it tests, and the occasion of each scenario."""

from planc.hunt.plans.syntax_node_helpers import words_in
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialViolation
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc.syntax.traversal import walk, written_name
from planc.vocabulary.functions import ERRORS_IN_STOP
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.multiplicities import NEVER
from planc_vocabulary.result_kinds import DUPLICATED, ResultKind

_UNSAFE_IN_TITLE = str.maketrans(dict.fromkeys('"{}\\', "'"))


def as_title(text: str) -> str:
    """Replace the characters that would need an escape, as the titles of saved findings do."""
    return text.translate(_UNSAFE_IN_TITLE)


def promise_of(violation: TrialViolation) -> str:
    """Return a sentence such as "site.visit works again"."""
    match violation.check:
        case n.Eventually(condition=n.CallOutcome(call=n.ClientCall() as call, form=form)):
            verb = "works again" if form == "ok" else "gives the right answer"
            return f"{call.client.id}.{call.operation.id} {verb}"
        case n.Eventually(
            condition=n.Call(function=n.Name(id="ready"), arguments=(n.Name() as it,))
        ):
            return f"{it.id} is ready again"
        case n.Eventually():
            return "the system recovers"
        case n.Expect(expectation=n.ExpectAppears(selection=sent, times=times)):
            missed = "is undone" if times == NEVER else "is lost"
            verb = "is duplicated" if violation.symptom == DUPLICATED else missed
            return f"no {sent.client.id}.{sent.operation.id} {verb}"
        case n.Expect(expectation=n.ExpectAgrees()):
            return "the services agree"
        case n.Expect(expectation=n.ExpectLevelsOff()):
            return "nothing leaks"
        case n.Expect() if any(
            isinstance(e, n.Attribute) and e.name == "killed" for e in walk(violation.check)
        ):
            return "no SIGKILL is needed"
        case n.Expect() if ERRORS_IN_STOP in words_in(violation.check):
            return "no request gets 500"
    if violation.kind is ResultKind.UNEXPECTED_EXIT:
        return "no node exits"
    return violation.text.removeprefix("invariant ").removeprefix("expect ")


def occasion_of(trial: Trial, culprit: Trial) -> str:
    """Return a phrase such as "when db stalls". `culprit` is the round that has failed."""
    printer = SyntaxPrinter(trial.base.sources)
    entries = (each for each in culprit.schedule if not each.is_operator_action)
    faults = [e for each in entries for e in walk(each.statements) if isinstance(e, n.Fault)]
    if trial.is_as_written:
        statements = (each.statements[0] for each in culprit.schedule)
        blocks = [written_name(e.name) for e in statements if isinstance(e, n.FaultCall)]
        if blocks:
            return f"despite {' and '.join(dict.fromkeys(blocks))}"
    if not faults:
        for action in culprit.base.actions:
            if any(each.statements == action.entry.statements for each in culprit.schedule):
                return f"after {action.name}"
        return "under load"
    episode = culprit.episode
    # A comparison run may have put a milder fault in the place of the incident's.
    if episode is not None and faults[-1].kind in episode.incident.faults[-1].kinds:
        history = " after other incidents" if trial.earlier else ""
        return f"when {episode.victim} {episode.incident.name}{history}"
    kinds = dict.fromkeys(FAULTS[each.kind].title or each.kind.replace("_", " ") for each in faults)
    text = f"despite {' and '.join(kinds)}"
    if (step := faults[0].trigger) is not None:
        node = printer.text(step.subject or faults[0].targets[0])
        text += f" {step.moment} {node} {step.verb} " + printer.text(step.label).strip('"')
    return text
