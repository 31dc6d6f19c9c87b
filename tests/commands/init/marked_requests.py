"""Requests with a marked value at each position, under names that suggest no secret."""

import json
import random
import string
from base64 import b64encode
from collections.abc import Mapping
from urllib.parse import quote, unquote_plus, urlencode

from planc.init.recording.exchanges import SentRequest

TITLE = "Confidential merger"
IN_HEAD = ["path", "query", "header", "cookie", "basic user", "basic password"]
IN_BODY = {
    "json": ["field", "number", "element", "json in string"],
    "graphql": ["argument", "numeric argument", "block string"],
    "xml": ["xml text", "xml attribute", "cdata"],
    "form": ["form field", "json in form"],
    "multipart": ["part", "file name", "file content"],
}
POSITIONS = [*IN_HEAD, *(each for some in IN_BODY.values() for each in some)]


def marked(position: str, choices: random.Random) -> str:
    if position.startswith("num"):
        return str(choices.randrange(20_000_000, 99_999_999))
    letters = "".join(choices.choices(string.ascii_letters, k=9))
    return f"{letters}{choices.randrange(10)}x{choices.choice('-_q')}Z"


def request(method: str, path: str, marks: Mapping[str, str], session: str = "") -> SentRequest:
    """Return a request with `marks` at their positions, which must fit into one kind of body."""
    path += f"/{quote(marks['path'])}" if "path" in marks else ""
    path += f"?llave={quote(marks['query'])}" if "query" in marks else ""
    headers = {"x-session": session, "x-zugang": marks.get("header", "")}
    if "cookie" in marks:
        headers["cookie"] = f"keks={marks['cookie']}"
    if "basic user" in marks or "basic password" in marks:
        login = f"{marks.get('basic user', 'me')}:{marks.get('basic password', '')}"
        headers["authorization"] = f"Basic {b64encode(login.encode()).decode()}"
    headers["content-type"], body = _body(marks) if method == "POST" else ("", "")
    return SentRequest(method, path, tuple(e for e in headers.items() if e[1]), body.encode())


def _body(marks: Mapping[str, str]) -> tuple[str, str]:
    kind = next((each for each, some in IN_BODY.items() if marks.keys() & some), "json")
    match kind, *(marks.get(each, "") for each in IN_BODY[kind]):
        case "graphql", text, number, block:
            arguments = f'title: "{TITLE}", clave: "{text}", zahl: {number or 0}, b: """{block}"""'
            query = f"mutation {{ add({arguments}) {{ id }} }}"
            return "application/json", json.dumps({"query": query})
        case "xml", text, attribute, data:
            inner = f"<title>{TITLE}</title><s:wort>{text}</s:wort><c><![CDATA[{data}]]></c>"
            return "text/xml", f"<s:Body xmlns:s='urn:notes' clave='{attribute}'>{inner}</s:Body>"
        case "form", text, nested:
            fields = {"title": TITLE, "kennwort": text, "daten": json.dumps({"clave": nested})}
            return "application/x-www-form-urlencoded", urlencode(fields)
        case "multipart", text, name, content:
            parts = {
                '"title"': TITLE,
                '"senha"': text,
                f'"f"; filename="{name}.txt"': content or "-",
            }
            head = "--b\r\nContent-Disposition: form-data; name="
            body = "".join(f"{head}{key}\r\n\r\n{value}\r\n" for key, value in parts.items())
            return "multipart/form-data; boundary=b", f"{body}--b--\r\n"
        case _, text, number, element, nested:
            values = {"title": TITLE, "contraseña": text, "zahl": int(number or 0), "l": [element]}
            return "application/json", json.dumps({**values, "daten": json.dumps({"c": nested})})
    raise AssertionError(kind)


def shows(text: str, mark: str) -> bool:
    """Return whether a text has the start of a mark: in any case, in a URL, or in Base64."""
    inside_base64 = (b64encode(mark[at : at + 6].encode()).decode() for at in range(3))
    plain = unquote_plus(text).replace("_", "").lower()
    return mark[:8].lower() in plain or any(each in text for each in inside_base64)
