"""A login that `auth call` repeats is reported, because it hides a lost session."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = 'auth call door.login()\n me() GET "/me" returns json.value'
DOOR = """client door over http on port http {
  login() POST "/login" returns json.value
  logout() POST "/logout"
}"""
ME = 'expect call api.me() has value == "alice"'


@pytest.mark.parametrize(
    ("body", "remark"),
    [
        (f"{ME}\n{ME}", None),
        (f"{ME}\n call door.logout()\n{ME}", "after 1 session got 401"),
        (f"{ME}\n restart n1\n wait 1s\n{ME}", "for a new connection"),
        (f"restart n1\n wait 1s\n{ME}\n{ME}", None),
        ("run traffic for 2s { at 1s crash n1 for 200ms }", "after 1 session got 401"),
    ],
    ids=["one login", "a rejected session", "a restart", "a restart before the login", "a load"],
)
def test_only_a_second_login_is_reported(tmp_path, body, remark):
    template = plan("conditional", CLIENT, "clients 1\n rate 10/s", body, declarations=DOOR)

    verdict, reason = verdict_and_reason(tmp_path, template, "healthy")

    assert verdict == "passed", reason
    assert f"logged in again {remark}" in reason if remark else "logged in" not in reason
