"""The commands of `planc init` share one localhost, and what they call in vain gets a mock.

Every connection stays in the namespaces of the test network, which has no route out.
"""

import re
import shutil
import sys
from pathlib import Path

import pytest
from tests.commands.init.test_init_command import planc, require_sandbox

from planc_runtime.linux.detection import network_mode

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

SHOP, PROVIDER = (f"{sys.executable} paying_shop.py {each}" for each in ("shop", "provider"))
USE = """import json, os, urllib.request

url, kind = os.environ["PLANC_URL"], {"Content-Type": "application/json"}
order = urllib.request.Request(f"{url}/orders", b'{"item": "green tea"}', kind)
is_paid = json.load(urllib.request.urlopen(order))["state"] == "paid"
urllib.request.urlopen(f"{url}/receipts" if is_paid else f"{url}/orders")
"""
RECORD = ("--record", f"{sys.executable} use.py")
PAID = """plan "Payments"
use "start.plan"
scenario "an order is paid" {
  expect http POST "/orders" json { item: "tea" } on web has json.state == "paid"
}
"""


@pytest.fixture
def shop(tmp_path: Path) -> Path:
    require_sandbox(tmp_path)
    if "fail_names" not in network_mode.select().capabilities:
        pytest.skip("this host has no network namespaces")
    shutil.copy(Path(__file__).with_name("paying_shop.py"), tmp_path)
    (tmp_path / "use.py").write_text(USE)
    return tmp_path


def has_recorded_a_payment(shop: Path) -> bool:
    return any("/receipts" in each.read_text() for each in shop.glob("plans/*.plan"))


def test_each_command_reaches_the_other_in_the_recording_and_in_the_plan(shop):
    status, output = planc(
        shop,
        *("init", "--command", SHOP, "--command", PROVIDER, *RECORD),
        *("--env", "PAYMENTS=http://localhost:9100", "--env", "STRICT=1"),
    )

    assert status == 0, output
    assert has_recorded_a_payment(shop)
    assert "mock" not in output + (shop / "plans/start.plan").read_text()
    (shop / "plans/paid.plan").write_text(PAID)
    status, output = planc(shop, "run", "plans/paid.plan")
    assert status == 0, output


def test_what_the_recording_calls_in_vain_is_named_and_a_filled_in_mock_replaces_it(shop):
    urls = "http://localhost:9100 http://payments.test http://192.0.2.7:81"
    library = shop / "plans/start.plan"

    status, output = planc(shop, "init", "--command", SHOP, "--env", f"PAYMENTS={urls}", *RECORD)

    assert status == 1, output
    assert re.findall(r"warning: (web [^,]+).* `mock (\w+)` in plans/start.plan", output) == [
        ("web could not connect to 192.0.2.7:81", "mock_192_0_2_7_81"),
        ("web could not connect to localhost:9100", "mock_localhost_9100"),
        ("web looked up payments.test", "mock_payments_test"),
    ]
    assert not has_recorded_a_payment(shop)

    text = library.read_text().replace(urls, "http://localhost:9100")
    library.write_text(re.sub(r"# (extend .*LOCALHOST)", r"\1", text))
    status, output = planc(shop, "init", *RECORD)
    assert status == 1, output
    assert "the mock mock_localhost_9100 has no route for POST /charges" in output

    library.write_text(library.read_text().replace("/example", "/charges"))
    status, output = planc(shop, "init", *RECORD)
    assert status == 0, output
    assert has_recorded_a_payment(shop)
