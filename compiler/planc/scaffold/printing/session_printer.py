"""Printer of the clients of one lesson: its account, and the operations and flows at each port."""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial

from planc.scaffold.learning.lessons import Lesson, Write
from planc.scaffold.learning.steps import (
    Credential,
    Given,
    JarCookie,
    Step,
    Unique,
    anchor_of,
    slots_of,
)
from planc.scaffold.plan_syntax import literal
from planc.scaffold.printing.draft import Client, Draft
from planc.scaffold.printing.operation_names import noun_of, operation_name, value_name
from planc.scaffold.printing.request_printer import RequestPrinter, doubt, extraction
from planc.scaffold.recording.exchanges import GRPC, Door
from planc.scaffold.stack_names import StackNames
from planc_vocabulary.compose.stack import plan_name

Value = Given | int
"""What an operation takes: a value of a response, or the number of the step with that index."""
_MIN_TIMEOUT, _LOGIN_TIMEOUT = 2, 10
_BEFORE_CHANGE, _BEFORE_FORM = "1s", "300ms"
"""The pause before a flow's write, so that its prerequisites can precede a fault that it meets."""


class SessionPrinter:
    def __init__(
        self, lesson: Lesson, reads: Sequence[Step], names: StackNames, draft: Draft
    ) -> None:
        """`reads` are those that the plan sends besides the ones that check writes."""
        self.lesson, self.script, self._names, self._draft = lesson, lesson.script, names, draft
        script = self.script
        self._writes = {each.step.index: each for each in lesson.writes}
        ends = [*self._writes, *(each.index for each in reads)]
        ends += (e.step.index for w in lesson.writes for e in (*w.reads, w.listing) if e)
        self._used = [script.steps[each] for each in script.closure(ends, without=script.once)]
        self._once = script.closure(script.once) if ends else []
        self._givens: dict[Given, str] = {}
        for step in (*self._used, *(script.steps[each] for each in self._once)):
            self._name_values(step)
        self._tokens = [e for step in self._used for e in _givens_of(step) if e.step in script.once]
        self._tokens = list(dict.fromkeys(self._tokens))
        self._clients: dict[Door, Client] = {}
        self._login = self._account()

    def _name_values(self, step: Step) -> None:
        for slot in step.slots:
            if (given := slot.origin) in _givens_of(step) and given not in self._givens:
                assert isinstance(given, Given)
                giver = self.script.steps[given.step]
                name = value_name(slot, giver, is_in_path=slot in slots_of(step.path))
                # Values of one step, or of one flow, must differ in their names.
                related = {*self.script.closure([step.index]), *self.script.once}
                taken = {n for g, n in self._givens.items() if g.step in related}
                self._givens[given] = next(
                    e for n in range(1, 99) if (e := f"{name}_{n}".removesuffix("_1")) not in taken
                )

    # --- values -----------------------------------------------------------------------------------

    def name(self, step: Step, value: Value) -> str:
        """Return the name of a value within the operation for a step."""
        if isinstance(value, Given):
            return self._givens[value]
        main = step.index if step.has_number else self.script.subject(step)
        return "n" if value == main and not step.is_read else self._number_name(value)

    def _number_name(self, index: int) -> str:
        noun = noun_of(self.script.steps[index])
        twins = [e for e in self._used if e.index < index and e.has_number and noun_of(e) == noun]
        return f"{noun}_n{len(twins) + 1 if twins else ''}"

    def _gives(self, step: Step) -> list[Given]:
        return [each for each in self._givens if each.step == step.index]

    def parameters(self, step: Step, *, is_check: bool = False) -> list[Value]:
        """Return what an operation takes. A write also takes what its checks need."""
        is_once = step.index in self.script.once or step not in self._used
        origins = [each.origin for each in step.slots]
        found: list[Value] = [
            e for e in _givens_of(step) if is_once or e.step not in self.script.once
        ]
        found += (e.step for e in origins if isinstance(e, Unique))
        found += (
            a for each in self._gives(step) * (not is_check) if (a := anchor_of(each)) is not None
        )
        if write := self._writes.get(step.index):
            for each in write.reads:
                found += (
                    e
                    for e in self.parameters(each.step, is_check=True)
                    if not self.is_result(step, e)
                )
            subject = self.script.subject(step)
            is_needed = not step.has_number or any(e.is_of_subject for e in write.footprint.marks)
            is_needed |= any(each.number_of == subject for each in write.reads)
            found += [subject] if subject is not None and is_needed else []
        found = [e for e in dict.fromkeys(found) if e not in self.script.once]
        return sorted(found, key=lambda each: (isinstance(each, int), each == step.index))

    def is_result(self, step: Step, value: Value) -> bool:
        return isinstance(value, Given) and value.step == step.index

    def in_result(self, step: Step, given: Given, result: str) -> str:
        """Return a value of a step's response, if `result` names what the operation returns."""
        return f"{result}.{self._givens[given]}" if self._gives(step)[1:] else result

    def printer(self, step: Step, *, is_account: bool = False) -> RequestPrinter:
        def value(given: Given) -> str:
            if given not in self._tokens or is_account:
                return self._givens[given]
            return f"token.{self._givens[given]}" if self._tokens[1:] else "token"

        return RequestPrinter(partial(self._number, step), value, self._secret)

    def _number(self, step: Step, index: int) -> str | None:
        return None if index in self.script.once else self.name(step, index)

    def _secret(self, credential: Credential) -> str:
        self._draft.variables[credential.variable] = credential.recorded
        return f"env.{credential.variable}"

    # --- operations -------------------------------------------------------------------------------

    def client(self, door: Door) -> Client:
        if door not in self._clients:
            name = self._names.unique(f"{plan_name(door.service)}_client")
            steps = [each for each in self._used if each.door == door]
            self._clients[door] = client = self._new_client(name, steps)
            timeout = max(_MIN_TIMEOUT, math.ceil(4 * self.lesson.slowest))
            client.settings += self._login or ["cookies"] * self.lesson.has_cookies
            client.settings += self._shared_headers(door).values()
            # Many applications answer a failed query with 400, although it may have been committed.
            has_http_write = any(e.method != GRPC and not e.is_read for e in steps)
            client.settings += [*["unknown on 4xx"] * has_http_write, f"timeout {timeout}s"]
        return self._clients[door]

    def _new_client(self, name: str, steps: Sequence[Step]) -> Client:
        door, is_grpc = steps[-1].door, steps[-1].method == GRPC
        protocol = f"{'grpc' if is_grpc else 'http'} on port {door.port}"
        client = Client(name, protocol, self._names.group(door.service))
        client.settings += [] if is_grpc else [f"header Host {literal(door.host)}"]
        statuses = {e.answer.status for e in steps} | {
            w.acknowledgement.redirect for e in steps if (w := self._writes.get(e.index))
        }
        if redirects := sorted(statuses & {301, 302, 303}):
            client.settings.append(f"ok on {', '.join(map(str, redirects))}")
        self._draft.clients.append(client)
        return client

    def _shared_headers(self, door: Door) -> dict[str, str]:
        """Return the headers that all requests have, or that only some reads lack."""
        steps = [each for each in self._used if each.door == door]
        found: dict[str, set[str | None]] = {}
        for name in dict.fromkeys(name for each in steps for name in each.headers):
            for step in (e for e in steps if name in e.headers or not e.is_read):
                origins = [each.origin for each in slots_of(step.headers.get(name, ()))]
                is_own = any(isinstance(e, Unique) or e in self.parameters(step) for e in origins)
                is_shared = name in step.headers and not is_own and name != "content-type"
                text = self.printer(step).header(name, step.headers[name]) if is_shared else None
                found.setdefault(name, set()).add(text)
        return {k: text for k, texts in found.items() if len(texts) == 1 and (text := texts.pop())}

    def action(self, step: Step, query: str = "") -> str:
        return self.printer(step).action(step, self._shared_headers(step.door), query)

    def operation(self, step: Step, suffix: str = "") -> str:
        """Declare the operation for a step, and return its name."""
        text = self._declaration(step, self.action(step))
        if write := self._writes.get(step.index):
            text += doubt(step, write.acknowledgement)
        return self.client(step.door).declare(operation_name(self.script, step) + suffix, text)

    def _declaration(self, step: Step, action: str) -> str:
        parameters = self.parameters(step)
        names = ["other " * (each == step.index) + self.name(step, each) for each in parameters]
        number = partial(self._number, step)
        values = {self._givens[e]: extraction(step, e.source, number) for e in self._gives(step)}
        return f"({', '.join(names)}) {action}{_returns(values)}"

    def call_step(self, step: Step, operation: str, last: Step) -> str:
        """Return the step of a flow that calls an operation. `last` is the flow's write."""
        arguments = ", ".join(self.in_flow(each, last) for each in self.parameters(step))
        gives = self._gives(step) if step is not last else []
        return f"let {self._result(step)} = " * bool(gives) + f"call {operation}({arguments})"

    def in_flow(self, value: Value, last: Step) -> str:
        if isinstance(value, int):
            return "n" if value == last.index else self._number_name(value)
        giver = self.script.steps[value.step]
        return self.in_result(giver, value, self._result(giver))

    def _result(self, step: Step) -> str:
        gives = self._gives(step)
        name = operation_name(self.script, step).removeprefix("get_")
        return f"{name}_answer" if gives[1:] else self._givens[gives[0]] if gives else ""

    def flow(
        self, write: Write, name: str, before: Sequence[str], after: Sequence[str] = ()
    ) -> tuple[str, int]:
        """Declare all that a write needs. Return the operation to send, and its count of numbers."""
        last = write.step
        steps = [self.script.steps[each] for each in self.script.prerequisites(last)]
        numbers = [
            e for step in (*steps, last) for e in self.parameters(step) if isinstance(e, int)
        ]
        numbers = sorted(set(numbers))
        if not steps and not after:
            return self.operation(last), len(numbers)
        # The checks of a write must not see the records that a flow goes on to change.
        lines = [
            self.call_step(e, self.operation(e, "_first" * (e.index in self._writes)), last)
            for e in steps
        ]
        pause = _BEFORE_FORM if all(each.is_read for each in steps) else _BEFORE_CHANGE
        lines += [*before, *[f"wait {pause}"] * bool(steps)]
        lines += [self.call_step(last, self.operation(last), last), *after]
        names = [self.in_flow(each, last) for each in numbers]
        return self.client(last.door).flow(name, names, lines), len(numbers)

    # --- the account ------------------------------------------------------------------------------

    def _account(self) -> list[str]:
        """Declare the set-up and the login. Return the setting with which a client uses them."""
        script = self.script
        if not self._once:
            return []
        logins = [each for each in script.account if each not in script.sign_ups]
        logins = script.closure([*logins, *(each.step for each in self._tokens)])
        first = [each for each in script.once if each not in logins]
        # An account must exist before its login, and a later one-time step needs the login.
        set_up = [e for e in self._once if first and e <= first[-1]]
        if set(set_up) & set(logins) & {*script.sign_ups, *script.one_time}:
            set_up, logins = [], self._once
        door = script.steps[max(logins or set_up)].door
        steps = [script.steps[each] for each in self._once if script.steps[each].door == door]
        client = self._new_client(self._names.unique("account"), steps)
        client.settings += [*["cookies"] * self.lesson.has_cookies, f"timeout {_LOGIN_TIMEOUT}s"]
        if set_up := [each for each in script.closure(set_up) if script.steps[each] in steps]:
            call = client.call(self._account_flow(client, "create_account", set_up, []))
            # If an attempt has timed out, the account may exist already.
            self._draft.set_up.append(call + " has code < 500" * (not set_up[1:]))
        logins = [each for each in logins if script.steps[each] in steps]
        if not logins or not (self._tokens or self.lesson.has_cookies):
            self._draft.set_up += (
                [client.call(self._account_flow(client, "open_session", logins, []))]
                if logins
                else []
            )
            return []
        return [
            f"auth once call {client.name}.{self._account_flow(client, 'open_session', logins, self._tokens)}()"
        ]

    def _account_flow(
        self, client: Client, name: str, indexes: Sequence[int], results: Sequence[Given]
    ) -> str:
        steps, lines = [self.script.steps[each] for each in indexes], []
        for step in steps:
            text = self._declaration(step, self.printer(step, is_account=True).action(step))
            operation = client.declare(operation_name(self.script, step), text)
            arguments = ", ".join(self.in_flow(each, step) for each in self.parameters(step))
            let = f"let {self._result(step)} = " * bool(self._gives(step))
            lines.append(f"{let}call {operation}({arguments})")
        if not steps[1:] and (not results or list(results) == self._gives(steps[0])):
            return operation
        values = {self._givens[each]: self.in_flow(each, steps[-1]) for each in results}
        return client.flow(name, [], lines, _returns(values))


def _givens_of(step: Step) -> list[Given]:
    """Return the values of responses that a step sends, except those from its cookies."""
    origins = (each.origin for each in step.slots)
    return [e for e in origins if isinstance(e, Given) and not isinstance(e.source, JarCookie)]


def _returns(values: dict[str, str]) -> str:
    if len(values) < 2:
        return "".join(f" returns {each}" for each in values.values())
    return f" returns {{ {', '.join(f'{name}: {each}' for name, each in values.items())} }}"
