"""Charsets, submitted values and the states of controls, with Chromium as the oracle."""

import random
import shutil
from itertools import product

import pytest

import planc_runtime.api as planc
from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.plan.expressions.form_encoding import multipart, urlencoded
from planc_runtime.plan.html.controls import STATES
from planc_runtime.plan.html.elements import Document
from planc_runtime.plan.html.forms import field_value
from planc_runtime.plan.html.selectors import values_at
from planc_runtime.plan.values.scope import Scope
from support.documents.pictures import BROWSERS

TYPES = """text TEXT odd hidden search tel password url email number range checkbox radio file
submit image reset button date month week time datetime-local""".split()  # noqa: SIM905
VALUES = [
    *("", " a\n b ", " a@b , c@d ", "7", "+7", "7.", ".5", "-0", "1.5e1", "1e999", "07.50", "250"),
    *("2024-02-29", "2023-02-29", "0000-01-01", "12024-02", "2024-13", "2020-W53", "2021-W53"),
    *("09:30", "24:00", "09:30:00.10", "2024-02-29 10:00:00", "2024-02-29T10:00:10.500"),
    *("2024-02-29T10:00", "2024-02-29T10:00:00.000"),
]
BOUNDS = ["multiple", "min=3 max=10 step=3", "min=9 max=2", "step=any max=5", "step=0.2 max=0.7"]
AWKWARD = [
    *(f"<input type={t} name=t value='{v}'>" for t, v in product(TYPES, VALUES)),
    *(
        f"<input type={t} name=t {b} value='{v}'>"
        for t, b, v in product(("range", "email"), BOUNDS, VALUES[:12])
    ),
    *(f"<input type=color name=t value='{each}'>" for each in ("", "#A0b1C2", "#aBc")),
    "<textarea name=t>\n\na\rb\n</textarea>",
    "<select name=t><option> a&nbsp;\n b <script>c</script></select>",
    "<select name=t><datalist><option selected>a</datalist><option>b</select>",
]
ELEMENTS = """<svg><input title=a name=t disabled></svg><p title=b> </p><p title=c><!-- --></p>
<a title=d></a><a title=e href></a><link title=f href=a><map><area title=g href=a></map>"""
TAGS = "form fieldset legend select optgroup option textarea button div table datalist".split()  # noqa: SIM905
ATTRIBUTES = """checked checked selected disabled required readonly multiple size=2 size=1 value=v
form=f contenteditable contenteditable=false""".split()  # noqa: SIM905
SELECTORS = [*(f":{each}" for each in STATES), ":has(> :checked)", "input:not(:enabled)"]
READ = """([pages, selectors]) => pages.map(page => {
  document.open(); document.write(page); document.close();
  const ids = css =>
    [...document.querySelectorAll(css)].flatMap(each => each.getAttribute("title") ?? []);
  const matches = selectors.map(ids), forms = [...document.forms];
  const fields = [...document.querySelectorAll(":is(input, select, textarea)[name=t]")];
  if (forms.length != 1 || fields.some(each => each.form != forms[0])) return [matches];
  const value = new FormData(forms[0]).get("t");
  return [matches, value === null ? null : (value.name ?? value).replace(/\\r\\n?|\\n/g, "\\r\\n")];
})"""

FORM = (
    "<form method=post {}><input type=hidden name=_charset_><input type=hidden name=t value='{}'>"
)
TYPED = "ü€ Ł 日"
LONG = f"<!--{' ' * 1500}-->"
ENCODED = [
    # The header's charset, the page's beginning, the form's attribute, the value and its codec.
    ("", "<meta charset=ISO-8859-1>", "", "ungültig €", "cp1252"),
    ("iso-8859-1", "<meta charset=utf-8>", "", "ungültig €", "cp1252"),
    ("us-ascii", "", "", "Á", "utf-8"),
    ("unknown", "<META CHARSET=' koi8-r '>", "", "ошибка", "koi8-r"),
    ("", "<meta charset=x><meta charset=latin2>", "", "Łódź", "iso8859-2"),
    ("", "<meta content='text/html;charset=\"sjis\"' http-equiv=Content-Type>", "", "①語", "cp932"),
    ("", "<meta content='charset=koi8-r'><meta charset=gb2312>", "", "错误", "gbk"),
    ("", "<!-- <meta charset=koi8-r> --><meta charset=euc-kr>", "", "똠", "cp949"),
    ("", "<script>'<meta charset=koi8-r>'</script><meta charset=utf8>", "", "ü", "utf-8"),
    ("", f"<head>{LONG}<meta charset=windows-1251></head>", "", "ошибка", "cp1251"),
    ("", "<?xml version='1.0' encoding='windows-1251'?>", "", "ошибка", "cp1251"),
    ("", "<meta charset=utf-16>", "", "ü", "utf-8"),
    ("latin1", "<meta charset=latin1>", "", "ü", "utf-8-sig"),
    ("utf-8", "", "", "ü", "utf-16"),
    ("", "", "", "Die Zahlung ist ungültig", "cp1252"),
    ("latin1", "", "accept-charset='x utf-8'", "ü", "cp1252"),
    ("utf-8", "", "accept-charset=iso-8859-15", "€", "utf-8"),
]


def text_of(content, kind="text/html"):
    return fields_of(HttpResponse(200, {"content-type": kind}, content))["text"]


def generated_page(draw):
    def tag(at):
        name = draw.choice([*TAGS, "option", "option", *["input"] * 5])
        kind = draw.choice(["radio", "radio", "checkbox", "hidden", "text", "range", "submit"])
        attributes = " ".join(draw.sample(ATTRIBUTES, draw.randrange(3)))
        start = f"<{name} title={at} type={kind} name={draw.choice('ttu')} {attributes}>{at}"
        return start if draw.random() < 0.8 else f"</{name}>"

    return "".join(map(tag, range(8)))


@pytest.fixture(scope="module")
def tab():
    playwright = pytest.importorskip("playwright.sync_api")
    if not (program := next(filter(None, map(shutil.which, BROWSERS)), None)):
        pytest.skip("needs Chromium")
    with playwright.sync_playwright() as driver:
        yield driver.chromium.launch(executable_path=program, args=["--no-sandbox"]).new_page()


@pytest.mark.system
@pytest.mark.deterministic
@pytest.mark.parametrize("count", [150, pytest.param(3000, marks=pytest.mark.nightly)])
def test_chromium_has_the_same_states_and_values(tab, count):
    draw = random.Random(1)
    bodies = [ELEMENTS]
    bodies += [
        *draw.sample(AWKWARD, min(count, len(AWKWARD))),
        *(generated_page(draw) for _ in range(count)),
    ]
    pages = [f"<!doctype html><form id=f>{each}" for each in bodies]
    differences = []
    for page, (matches, *value) in zip(pages, tab.evaluate(READ, [pages, SELECTORS]), strict=True):
        document = Document(page)
        for css, expected in zip(SELECTORS, matches, strict=True) if "title" in page else ():
            if (found := values_at(document, f"{css}::attr(title)")) != expected:
                differences.append((page, css, found, expected))
        if value and [found := field_value(page, "t")] != value:
            differences.append((page, found, value))
    assert not differences, "\n".join(map(repr, differences))


@pytest.mark.system
@pytest.mark.deterministic
def test_chromium_reads_and_sends_the_same_bytes(tab):
    served = {}
    tab.route("**", lambda route: route.fulfill(**served))
    for label, start, attribute, value, codec in ENCODED:
        content = (start + FORM.format(attribute, value) + "<input name=u>").encode(codec)
        kind = f"text/html; charset={label}" if label else "text/html"
        served.update(body=content, content_type=kind)
        tab.goto("http://127.0.0.1/")
        hidden = planc.hidden_fields(text_of(content, kind), "form").value(Scope())
        assert hidden["t"] == tab.evaluate("document.forms[0].t.value"), start
        with tab.expect_navigation() as navigation:
            tab.evaluate("v => { const [f] = document.forms; f.u.value = v; f.submit() }", TYPED)
        assert urlencoded([hidden, {"u": TYPED}]) == navigation.value.request.post_data, start


def test_a_field_of_a_page_chooses_the_charset_of_a_multipart_body():
    page = text_of(b"<meta charset=latin1><input name=t value=\x80>")
    fields = {"t": field_value(page, "t"), "recorded": "\udcfc", "file": {"content": "é"}}
    parts = multipart(fields).encode(errors="surrogateescape").split(b"\r\n\r\n")[1:]
    assert [each.partition(b"\r\n")[0] for each in parts] == [b"\x80", b"\xfc", "é".encode()]


@pytest.mark.parametrize(
    ("kind", "content", "end"),
    [
        ("text/plain; charset=ISO-8859-1", b"\x80\x81", "€\x81"),
        ("text/plain", "<meta charset=latin1>ü".encode(), ">ü"),
        ("application/xhtml+xml", "<meta charset='latin1'/>ü".encode(), ">ü"),
        ("text/xml", b"<?xml version='1.0' encoding='latin2'?>\xa3", ">Ł"),
        ("", b"<meta charset=latin2>\xa3", ">Ł"),
    ],
)
def test_only_html_has_a_meta_charset(kind, content, end):
    assert text_of(content, kind).endswith(end)


@pytest.mark.parametrize("css", [":invalid", ":is(:default)", ":has(:focus)", r":\63hecked"])
def test_a_state_that_is_not_evaluated_is_refused(css):
    with pytest.raises(ValueError, match="cannot evaluate"):
        values_at(Document("<input>"), css)


def test_a_colour_with_a_name_is_refused():
    with pytest.raises(ValueError, match="browsers differ"):
        field_value("<input type=color name=t value=red>", "t")
