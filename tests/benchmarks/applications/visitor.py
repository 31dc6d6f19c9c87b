"""What the recordings share: an HTTP client that fills in forms as a browser does."""

import os

import httpx
import lxml.html


class Visitor(httpx.Client):
    """Keeps cookies, follows redirects, and raises an error for a status of 400 or more."""

    def __init__(self) -> None:
        super().__init__(
            base_url=os.environ["PLANC_URL"],
            follow_redirects=True,
            timeout=60,
            trust_env=False,
            event_hooks={"response": [_refuse_errors]},
        )

    def follow(self, page: httpx.Response, link: str) -> httpx.Response:
        """Open the first link that the XPath `link` selects."""
        return self.get(page.url.join(_first(page, link).get("href")))

    def submit(self, page: httpx.Response, form: str, **typed: str) -> httpx.Response:
        """Send the first form that the XPath `form` selects, with its hidden fields and defaults.

        The text for a menu is the label of an option.
        """
        found = _first(page, form)
        fields: dict[str, list[str]] = {}
        for name, value in found.form_values():
            fields.setdefault(name, []).append(value or "")
        for name, text in typed.items():
            option = ".//select[@name=$name]/option[normalize-space()=$text]/@value"
            fields[name] = found.xpath(option, name=name, text=text) or [text]
        url = page.url.join(found.get("action", ""))
        headers = {"Referer": str(page.url), "Origin": str(page.url.join("/")).rstrip("/")}
        if found.get("enctype") == "multipart/form-data":
            parts = [(name, (None, value)) for name in fields for value in fields[name]]
            return self.post(url, files=parts, headers=headers)
        return self.post(url, data=fields, headers=headers)


def _first(page: httpx.Response, path: str) -> lxml.html.HtmlElement:
    found = lxml.html.fromstring(page.content).xpath(path)
    assert found, f"{page.url} has no {path}"
    return found[0]


def _refuse_errors(response: httpx.Response) -> None:
    if response.is_error:
        raise RuntimeError(f"{response.url}: {response.status_code} {response.read()[:500]!r}")
