"""What `planc init` says and writes about the places that a recording has called in vain."""

import re
from pathlib import Path

import pytest
from tests.commands.init.test_reach import plan_for
from tests.commands.init.test_recorded_plans import files_of, project  # noqa: F401

from planc.cli.main import main
from planc.init.binding.steps import BoundRequests
from planc.init.recorded_plan.missing_services import FailedCalls, MissingServices
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recorded_plan.running_stack import Refused
from planc.init.recording.exchanges import Answer, EntryPoint, Exchange, Recording, SentRequest
from planc.init.starting.stack_names import StackNames
from planc_formats.compose.stack import Stack

BOOKMARK = SentRequest("POST", "/bookmarks", body=b"url=https%3A%2F%2Fblog.test%2Fpost")
RECORDING = Recording([Exchange(EntryPoint("web", 8000), BOOKMARK, Answer(201))])


def failed(*in_the_end: Refused, while_recording: tuple[Refused, ...] = ()) -> FailedCalls:
    calls = FailedCalls()
    calls.add(while_recording, in_the_end, {})
    return calls


def of_commands(calls: FailedCalls) -> MissingServices:
    replayed = ReplayedRecording(BoundRequests(), [], [])
    return MissingServices(
        calls, RECORDING, replayed, StackNames(Stack()), (), has_containers=False
    )


def test_the_plan_of_a_stack_compiles_before_and_after_its_mock_is_connected(capsys):
    plan = plan_for({})
    calls = failed(
        Refused("api", "pay.test", 0, ("PAYMENTS_URL",)),
        Refused("worker", "pay.test", 0),
        Refused("db", "updates.test", 0),
        Refused("dashboard", "updates.test", 0),
    )

    missing = plan.missing_services(calls, RECORDING)
    plan.mock_lines = missing.mock_lines("")

    texts = files_of(plan).texts
    [warning] = missing.warnings(texts)
    assert warning.startswith("api and worker looked up pay.test")
    assert warning.endswith("fill in `mock mock_pay_test` in plans/stack.plan")
    assert "rename the variable to PAYMENTS_URL" in texts["plans/stack.plan"]
    Path("plans").mkdir(exist_ok=True)
    for path, text in texts.items():
        Path(path).write_text(re.sub(r"(?m)^# extend", "extend", text))
    assert main(["check"]) == 0, capsys.readouterr().out


@pytest.mark.parametrize(("host", "notes"), [("blog.test", 1), ("example.com", 0)])
def test_a_host_that_a_recorded_or_a_made_up_request_names_gets_no_mock(host, notes):
    missing = of_commands(failed(Refused("web", host, 0)))

    assert (missing.mock_lines(""), [*missing.warnings({})]) == ([], [])
    assert len(missing.notes) == notes


def test_a_host_below_one_that_a_request_names_gets_a_mock():
    assert of_commands(failed(Refused("web", "api.blog.test", 0))).mock_lines("")


def test_the_port_of_a_database_gets_its_option_and_no_mock():
    missing = of_commands(failed(Refused("web", "localhost", 6379)))

    [warning] = missing.warnings({})
    assert (warning.endswith("add --with redis"), missing.mock_lines("")) == (True, [])


def test_a_port_that_opens_after_the_recording_is_named_without_a_mock():
    missing = of_commands(failed(while_recording=(Refused("web", "localhost", 9100),)))

    [warning] = missing.warnings({})
    assert ("only later" in warning, missing.mock_lines("")) == (True, [])


def test_a_mock_is_written_once():
    missing = of_commands(failed(Refused("web", "localhost", 9100)))

    library = "\n".join(missing.mock_lines(""))

    assert ("port 9100" in library, missing.mock_lines(library)) == (True, [])


def test_a_host_without_the_watch_says_so():
    assert of_commands(FailedCalls(is_watched=False)).notes
    assert not of_commands(FailedCalls()).notes
