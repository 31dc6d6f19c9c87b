"""The hidden fields of awkward pages, which Chromium confirms."""

import random
import shutil

import pytest

from planc_runtime.plan.html.elements import Document
from planc_runtime.plan.html.selectors import hidden_fields_at
from support.documents.pictures import BROWSERS

A, B = "<input type=hidden name=a value=1>", "<input type=hidden name=b value=2>"
ONLY_A, BOTH = {"a": "1"}, {"a": "1", "b": "2"}
PAGES = {
    "<form><input type=hidden name=a value='?x&region=1&amp;y&copy'>": {"a": "?x&region=1&y©"},
    "<form><input type=hidden name='a\nb' value='&#x80;&#0;\r'>": {"a\r\nb": "€\ufffd\r\n"},
    "<form><input type=hidden name=_CHARSET_ value=x>": {"_CHARSET_": "UTF-8"},
    f"<template><form>{B}</form></template><form>{A}</form>": ONLY_A,
    f"<template><form></template><form>{A}</form>": ONLY_A,
    f"<template><form>{B}</form></template>": None,
    f"<form />{A}</form>{B}": ONLY_A,
    f"<form>{A}<noscript>{B}</noscript>": ONLY_A,
    f"<form>{A}<iframe>{B}</iframe><xmp>{B}</xmp><svg>{B}</svg>": ONLY_A,
    f"<form><svg><foreignObject>{A}</foreignObject></svg>": ONLY_A,
    f"<form><fieldset disabled><legend>{A}</legend><legend>{B}</legend>{B}": ONLY_A,
    f"<form>{A}<form>{B}</form>{A}": BOTH,
    f"<div><form></div>{A}</form>{B}": ONLY_A,
    f"<form><div></form>{A}</div>{B}": ONLY_A,
    f"<table><form><tr><td>{A}</tr></form><form><tr><td>{B}</form></table>": ONLY_A,
    f"<table><form><div>{A}</div></form><div>{B}</div></table>": ONLY_A,
    f"<table><form><script>'</form>'</script><!-- </form> -->{A}<tr><td title='</form>'>{B}": BOTH,
    f"<p id=f><form id=f>{A}</form><input type=hidden name=b form=f>": ONLY_A,
    f"<form id=''>{A}<input type=hidden name=b form=''>": ONLY_A,
    f"<form><!-->{A}<![x>{B}": BOTH,
    f"<form><select><option>x</select>{A}<datalist>{B}</datalist>": BOTH,
}
TAGS = "form form form div p table tr td template noscript textarea select fieldset legend".split()  # noqa: SIM905
SUBMITTED = """page => {
  document.open(); document.write(page); document.close();
  const form = document.querySelector("form");
  if (!form) return null;
  for (const each of document.querySelectorAll("select, textarea")) each.name = "";
  const data = new FormData(form), lines = text => text.replace(/\\r\\n?|\\n/g, "\\r\\n");
  const values = name => data.getAll(name).map(lines);
  const value = name => values(name).length > 1 ? values(name) : values(name)[0];
  return Object.fromEntries([...data.keys()].map(name => [lines(name), value(name)]));
}"""


def generated_page(draw):
    parts = [*(f"<{each}>" for each in TAGS), *(f"</{each}>" for each in TAGS)]
    parts += ["<fieldset disabled>", *["<input type=hidden name=n{at} value={at}>"] * 12]
    return "".join(each.format(at=at) for at, each in enumerate(draw.choices(parts, k=16)))


@pytest.mark.parametrize(("page", "fields"), PAGES.items())
def test_the_hidden_fields_of_an_awkward_page(page, fields):
    assert hidden_fields_at(Document(page), "form") == fields


@pytest.mark.system
@pytest.mark.deterministic
def test_chromium_submits_the_same_fields():
    playwright = pytest.importorskip("playwright.sync_api")
    if not (program := next(filter(None, map(shutil.which, BROWSERS)), None)):
        pytest.skip("needs Chromium")
    draw = random.Random(1)
    pages = [*PAGES, *(generated_page(draw) for _ in range(3000))]
    with playwright.sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=program, args=["--no-sandbox"])
        submitted = browser.new_page().evaluate(f"pages => pages.map({SUBMITTED})", pages)
    found = {page: hidden_fields_at(Document(page), "form") for page in pages}
    assert found == dict(zip(pages, submitted, strict=True))
