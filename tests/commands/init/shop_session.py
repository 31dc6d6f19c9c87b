"""A session in Chromium with `browsed_shop`, from which the files in `recordings` were saved."""

from __future__ import annotations

import os
import shutil
from typing import Any

SCRIPT = """async () => {
  const headers = {"Content-Type": "application/json", Authorization: "Bearer 70ken"};
  const created = await fetch("/orders", {method: "POST", headers, body: '{"item":"thé"}'});
  const {id} = await created.json();
  for (const turn of [1, 2]) await (await fetch(`/orders/${id}`)).text();
  const form = new FormData();
  form.append("note", "no sugar");
  await (await fetch(`/orders/${id}/notes`, {method: "POST", body: form})).text();
  const events = new EventSource("/events");
  await new Promise(done => events.onmessage = done);
  events.close();
  const socket = new WebSocket(`ws://${location.host}/socket`);
  socket.onopen = () => socket.send("ping");
  await new Promise(done => socket.onmessage = done);
  await (await fetch("data:text/plain,hello")).text();
  await (await fetch(`/orders/${id}`, {method: "DELETE"})).text();
}"""
REQUESTS = [
    ("GET", "/", 200),
    ("POST", "/login", 303),
    ("GET", "/home", 200),
    ("POST", "/orders", 201),
    ("GET", "/orders/41", 200),
    ("GET", "/orders/41", 200),
    ("POST", "/orders/41/notes", 201),
    ("DELETE", "/orders/41", 204),
]


def use_shop(page: Any, url: str) -> None:
    page.goto(url)
    page.fill("[name=user]", "tester")
    page.fill("[name=password]", "made up&1")
    page.click("button")
    page.wait_for_url("**/home")
    page.evaluate(SCRIPT)


def browse(url: str, **options: Any) -> None:
    # Only a recording needs Playwright.
    from playwright.sync_api import sync_playwright  # noqa: PLC0415

    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        context = browser.new_context(**options)
        use_shop(context.new_page(), url)
        context.close()
        browser.close()


if __name__ == "__main__":
    browse(os.environ["PLANC_URL"])
