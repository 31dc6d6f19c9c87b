"""Reconstruction of the calls in a function from its bytecode, for `bytecode_facts`.

The source may have changed or be missing. Most instructions are known only by their effect on the
depth of the stack, so that little depends on the version of Python.
"""

import dis
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from types import CodeType, ModuleType
from typing import Any

_LAST_OF_BLOCK = ("JUMP_FORWARD", "JUMP_BACKWARD", "RETURN_VALUE", "RERAISE")


class Form(Enum):
    KNOWN = auto()
    """A constant, a global, or a member of a module."""
    ATTRIBUTE = auto()
    """An attribute of any other value."""
    CALL = auto()
    """Its parts are the function and the arguments."""
    COMPARISON = auto()
    RAISE = auto()
    PADDING = auto()
    """The second slot that a function occupies on the stack."""
    OTHER = auto()


@dataclass(frozen=True, eq=False, slots=True)
class Term:
    form: Form
    parts: tuple[Term, ...] = ()
    name: str = ""
    value: Any = None

    def walk(self) -> Iterator[Term]:
        pending = [self]
        while pending:
            yield (term := pending.pop())
            pending += term.parts


def terms_in(code: CodeType, names: Mapping[str, Any]) -> Iterator[Term]:
    """Yield the terms that a code object evaluates, each after its parts."""
    stack: list[Term] = []
    at_target: dict[int, list[Term]] = {}
    falls_through = True
    for each in dis.get_instructions(code):
        if not falls_through:
            stack = at_target.get(each.offset, [])
        falls_through = not each.opname.startswith(_LAST_OF_BLOCK)
        if each.opcode in dis.hasjrel:
            at_target[each.argval] = _resized(stack, _effect(each, jump=True))
            stack = _resized(stack, _effect(each))
        elif each.opname.startswith(("POP_", "STORE_")):
            stack = _resized(stack, _effect(each))
        elif each.opname != "EXTENDED_ARG" and (term := _evaluate(each, stack, names)):
            yield term


def _effect(instruction: dis.Instruction, jump: bool = False) -> int:
    return dis.stack_effect(instruction.opcode, instruction.arg, jump=jump)


def _resized(stack: list[Term], effect: int) -> list[Term]:
    return stack[:effect] if effect < 0 else stack + [Term(Form.OTHER)] * effect


def _evaluate(each: dis.Instruction, stack: list[Term], names: Mapping[str, Any]) -> Term | None:
    """Apply an instruction to the stack, and return the term that it produces."""
    effect, padding = _effect(each), 0
    if each.opname in ("LOAD_CONST", "LOAD_SMALL_INT"):
        term = Term(Form.KNOWN, value=each.argval)
    elif each.opname in ("LOAD_GLOBAL", "LOAD_DEREF") and each.argval in names:
        term, padding = Term(Form.KNOWN, value=names[each.argval]), effect - 1
    elif each.opname == "LOAD_ATTR" and stack:
        term, padding = _attribute(stack.pop(), each.argval), effect
    elif each.opname == "PUSH_NULL":
        term = Term(Form.PADDING)
    elif effect < 0:
        parts = tuple(part for part in stack[effect - 1 :] if part.form is not Form.PADDING)
        del stack[effect - 1 :]
        forms = {"COMPARE_OP": Form.COMPARISON, "RAISE_VARARGS": Form.RAISE}
        is_call = each.opname.startswith("CALL") and parts
        term = Term(Form.CALL if is_call else forms.get(each.opname, Form.OTHER), parts)
    else:
        stack += [Term(Form.OTHER)] * effect
        return None
    stack += [*[Term(Form.PADDING)] * padding, term]
    return term


def _attribute(owner: Term, name: str) -> Term:
    if isinstance(owner.value, ModuleType):
        return Term(Form.KNOWN, name=name, value=getattr(owner.value, name, None))
    return Term(Form.ATTRIBUTE, (owner,), name)
