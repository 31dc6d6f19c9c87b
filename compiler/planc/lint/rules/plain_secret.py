"""Lint rule for secrets that are written in a plan.

The text of a plan ends up in git, in the generated module and in every report, which exposes any
token or private key in it. Load secrets at run time, in a Python step or client, or from the
service's environment.

The rule reports well-known token formats anywhere in a plan. It also reports random-looking values
(long, with both letters and digits) in `auth`, in an Authorization header, and in environment
variables whose names suggest a secret. It does not report placeholders such as `password` and
`hunter2`.
"""

import re
from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_host.secret_variables import SECRET_WORD, TOKEN_FORMATS, looks_random


@rule(
    "plain-secret",
    "A secret that is written in the plan",
    scope="file",
    bad="""
    scenario "it is closed to strangers" {
      let address = url(any 1 of store, http)
      let reply = http GET "{address}/a" header Authorization "Bearer 8f3kQz71LmXw90TbVc2R"
      expect reply.code == 200
    }
    """,
    good="""
    scenario "it is closed to strangers" {
      let token = env.API_TOKEN
      let address = url(any 1 of store, http)
      let reply = http GET "{address}/a" header Authorization "Bearer {token}"
      expect reply.code == 200
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    seen: set[int] = set()
    for text, context in _candidate_strings(file):
        value = _value(text)
        if (
            value is not None
            and text.span.start not in seen
            and (description := _describe_secret(value, context))
        ):
            seen.add(text.span.start)
            yield Finding(
                text.span,
                f"this looks like {description}",
                help='read it at run time with "{env.NAME}", and treat this one as leaked',
            )


def _candidate_strings(file: File) -> Iterator[tuple[n.Text, str]]:
    """Yield every string. Strings in positions that usually hold secrets come first, with a
    description.
    """
    for part in walk(file.tree):
        if isinstance(part, n.Setting) and part.word == "auth":
            yield from ((each, "a password") for each in part.arguments[1:2] if _is_text(each))  # type: ignore[misc]
        elif isinstance(part, n.ClientToken):
            yield from ((each, "a password") for each in part.call.arguments if _is_text(each))  # type: ignore[misc]
        elif isinstance(part, n.Setting) and part.word in ("env", "header"):
            yield from _named(part.arguments)
        elif isinstance(part, n.HttpCall):
            for pair in part.headers:
                yield from _named(pair)
    for part in walk(file.tree):
        if isinstance(part, n.Text):
            yield part, ""


def _is_text(node: n.Node) -> bool:
    return isinstance(node, n.Text)


def _named(pair: tuple[n.Expr, ...]) -> Iterator[tuple[n.Text, str]]:
    """Yield the value of NAME = VALUE if the name suggests a secret."""
    if len(pair) != 2 or not isinstance(pair[1], n.Text):
        return
    name = pair[0].id if isinstance(pair[0], n.Name) else _value(pair[0]) or ""
    if re.search(SECRET_WORD, name, re.IGNORECASE):
        yield pair[1], f"a secret, given the name `{name}`"


def _value(text: n.Node) -> str | None:
    if not isinstance(text, n.Text) or not all(isinstance(part, str) for part in text.parts):
        return None
    return "".join(part for part in text.parts if isinstance(part, str))


def _describe_secret(value: str, context: str) -> str:
    for name, pattern in TOKEN_FORMATS.items():
        if re.search(pattern, value):
            return name
    bare = value.rpartition(" ")[2]
    return context if context and looks_random(bare) else ""
