"""Replacement of secrets in the commands and the variables of a start library.

`--setup 'seed --password Walnut-7'` becomes `setup "seed --password {env.APP_PASSWORD}"`.
"""

import html
import json
import re
import shlex
from base64 import b64encode
from collections.abc import Mapping
from contextlib import suppress
from urllib.parse import quote, quote_plus

from planc.init.binding.credentials import pattern_of, variable_for
from planc.init.binding.shapes import is_plain, is_trivial
from planc.init.printing.merging.plan_items import all_of, file_item, with_edits
from planc.init.service.start_options import StartOptions
from planc.syntax import nodes as n
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import text as text_node
from planc.syntax.printer.generated_nodes import verbatim
from planc_host import secret_variables

_SETTINGS = ("build_command", "setup", "command", "env")
_QUOTING = r"""[\\'"]*"""
"""What a line for a shell may have between the characters of a value."""
_PLAN_VALUE = re.compile(r"\{(node|port|peers|project|env)\b")
_HOLE = re.compile(r"(@@\d+@@)")
"""The place of an expression. A shell needs no quotes around it."""


def secrets_of(options: StartOptions) -> dict[str, str]:
    """Return the secrets of the command line, by the variables from which a plan will read them."""
    found: dict[str, str] = {}
    for name, value in options.variables.items():
        # A value such as `{node.name}` belongs to the plan.
        if _PLAN_VALUE.search(value):
            secrets = secret_variables.credentials_in(value)
        else:
            secrets = secret_variables.secrets_of_option(name, value)
        for each in sorted(secrets):
            variable_for(each, name if each == value else f"{name}_SECRET", found)
    for line in (*options.builds, *options.setups, *options.commands):
        for each in sorted(secret_variables.credentials_in(line)):
            variable_for(each, "COMMAND_SECRET", found)
    return found


def without_secrets(library: str, secrets: Mapping[str, str]) -> tuple[str, dict[str, str]]:
    """Return the new text and its variables. An escaped form of a secret gets one of its own."""
    rewriter, edits = _Rewriter(library, secrets), []
    for setting in all_of(n.Setting, file_item("start.plan", library).node):
        texts = [each for each in setting.arguments if isinstance(each, n.Text)]
        if setting.word in _SETTINGS and texts:
            text = rewriter.rewritten(texts[-1], is_command=setting.word != "env")
            edits.append((texts[-1], text))
    return with_edits(library, edits), rewriter.variables


class _Rewriter:
    def __init__(self, library: str, secrets: Mapping[str, str]) -> None:
        self._library, self._known = library, dict(secrets)
        forms = [(form, name) for name, each in secrets.items() for form in _forms(each)]
        self._forms = sorted(forms, key=lambda each: (-len(each[0]), each))
        self._expressions: dict[str, n.Expr] = {}
        self.variables: dict[str, str] = {}

    def rewritten(self, text: n.Text, *, is_command: bool) -> str:
        def source(part: n.Node) -> str:
            return self._library[part.span.start : part.span.end]

        line = "".join(e if isinstance(e, str) else self._hole(source(e)) for e in text.parts)
        # A plan splits a command before it puts the values in.
        words = shlex.split(line) if is_command else [line]
        if (hidden := [self._hidden(each) for each in words]) == words:
            return source(text)
        parts = _HOLE.split(shlex.join(hidden) if is_command else hidden[0])
        return printed(text_node(*(self._expressions.get(each, each) for each in parts)))

    def _hidden(self, word: str) -> str:
        for form, proposal in self._forms:
            pattern = pattern_of(form, _QUOTING)
            if form.isalpha() and is_plain(form):
                # A user such as `root` or `app` is not what a file's path names.
                pattern = rf"(?<![/.]){pattern}(?![/.]|://)"
            while found := re.search(pattern, word):
                name = variable_for(found[0], proposal, self._known)
                self.variables[name] = found[0]
                word = word[: found.start()] + self._hole(f"env.{name}") + word[found.end() :]
        return word

    def _hole(self, expression: str) -> str:
        hole = f"@@{len(self._expressions)}@@"
        self._expressions[hole] = verbatim(expression)
        return hole


def _forms(secret: str) -> set[str]:
    """A secret from a GraphQL or XML text has the escapes of that language."""
    if is_trivial(secret):
        return set()
    plain = {secret, html.unescape(secret)}
    with suppress(ValueError):
        plain.add(json.loads(f'"{secret}"'))
    data = [each.encode(errors="replace") for each in plain]
    encoded = ((quote(e, safe=""), quote_plus(e), b64encode(e).decode()) for e in data)
    return plain.union(*encoded)
