"""A step that drives the web page in a browser."""

from __future__ import annotations

import os
import shutil
from pathlib import Path
from unittest import SkipTest


async def asks(url: str, word: str) -> str:
    """Type a word, click Ask, save a screenshot, and return the result that the page shows."""
    chromium = shutil.which("chromium") or shutil.which("google-chrome")
    if chromium is None:
        raise SkipTest("a browser is needed: apt-get install chromium")
    try:
        # Playwright is optional.
        from playwright.async_api import async_playwright  # noqa: PLC0415
    except ImportError:
        raise SkipTest("Playwright is needed: pip install 'planc[systems]'") from None
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=chromium, args=["--no-sandbox"])
        page = await browser.new_page(viewport={"width": 800, "height": 500})
        try:
            await page.goto(url)
            await page.get_by_label("Word").fill(word)
            await page.get_by_role("button", name="Ask").click()
            said = page.get_by_role("status").filter(has_text=word)
            return await said.inner_text(timeout=5000)
        finally:
            await page.screenshot(path=Path(os.environ["PLANC_FILES"]) / "the page.png")
            await browser.close()
