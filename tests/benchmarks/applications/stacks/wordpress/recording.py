"""Log in with Chromium, and publish, rename and discard a post in the block editor."""

import os
import shutil

from playwright.sync_api import expect, sync_playwright

with sync_playwright() as playwright:
    browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
    page = browser.new_page(base_url=os.environ["PLANC_URL"])
    page.set_default_timeout(90_000)
    expect.set_options(timeout=90_000)

    page.goto("/wp-login.php?redirect_to=/wp-admin/edit.php")
    # The page moves the focus by itself, which would interrupt the typing.
    expect(page.locator("#user_login")).to_be_focused()
    page.fill("#user_login", "admin")
    page.fill("#user_pass", os.environ["APP_PASSWORD"])
    page.click("#wp-submit")

    page.click("a.page-title-action")
    page.get_by_role("button", name="Close dialog").click()
    title, notice = (
        page.get_by_role("textbox", name="Add title"),
        page.locator(".components-snackbar"),
    )
    title.fill("Summer fair")
    title.press("Enter")
    page.keyboard.insert_text("Everybody is welcome")
    page.click(".editor-post-publish-panel__toggle")
    page.click(".editor-post-publish-panel .editor-post-publish-button")
    notice.get_by_text("View Post").click()
    expect(page.locator("h1.entry-title")).to_have_text("Summer fair")

    page.goto("/wp-admin/edit.php")
    page.locator("a.row-title", has_text="Summer fair").click()
    title.fill("Autumn fair")
    page.get_by_role("button", name="Update", exact=True).click()
    notice.get_by_text("View Post").click()
    expect(page.locator("h1.entry-title")).to_have_text("Autumn fair")

    page.goto("/wp-admin/edit.php")
    row = page.locator("tr", has_text="Autumn fair")
    row.hover()
    row.locator("a.submitdelete").click()
    expect(page.locator("#message")).to_contain_text("moved to the Trash")
    browser.close()
