"""Names for operations and values in the application's own words, such as `create_order`."""

import re
from collections.abc import Sequence

from planc.init.binding.nouns import (
    ID,
    VERBS,
    path_noun,
    path_words,
    short_name,
    singular,
    snake_case,
)
from planc.init.binding.steps import BoundRequests, Fixed, Slot, Step, Unique, slots_of
from planc.init.recording.exchanges import GRPC
from planc.init.recording.survey.request_templates import LOGIN, leaves
from planc_vocabulary.operation_verbs import VERBS as CHECKED_VERBS
from planc_vocabulary.operation_verbs import names_of

_METHODS = {"POST": "create", "PUT": "update", "PATCH": "update", "DELETE": "delete"}
_MAX_LENGTH = 32


def noun_of(step: Step) -> str:
    if step.operation and step.noun:
        return step.noun
    if own := _own_name(step):
        return singular(own.rpartition("_")[2])
    if selected := path_words(step.selectors)[:-1]:
        return singular(selected[-1])
    table = singular(snake_case(step.table))[:_MAX_LENGTH]
    # The path of an action is only that of a dispatcher.
    nouns = (step.action and table, path_noun(step.path), table)
    return next(filter(None, (*nouns, *(each.name for each in slots_of(step.path)))), "record")


def operation_name(bound: BoundRequests, step: Step) -> str:
    """Return a name of at least two words, because the checkers give a meaning to some verbs."""
    if step.index in bound.sign_ups:
        is_first = step.index == min(bound.sign_ups)
        return "sign_up" if is_first else "sign_up_another"
    if step.index in bound.logins and not step.is_read:
        earlier = (bound.steps[each] for each in bound.account if each < step.index)
        return "log_in_another" if any(e.form == step.form for e in earlier) else "log_in"
    if step.index in bound.account and not step.is_read:
        is_login = LOGIN.search(step.route) or step.index == bound.account[-1]
        return "log_in" if is_login else f"post_{noun_of(step)}"
    if "_" in (own := _own_name(step)):
        return own
    if own and step.operation:
        return f"{'get' if step.is_read else 'send'}_{own}"
    words, noun = path_words([*step.path, *step.selectors]), noun_of(step)
    last = words[-1] if words else ""
    # A form cannot send another method.
    overrides = (e.recorded.upper() for e in step.body_slots if e.name == "_method" and e.is_choice)
    method = next(overrides, step.method)
    if action := snake_case(step.action):
        return action if "_" in action else f"{action}_{noun}"
    if step.selectors and not step.is_read:
        return f"{last}_{noun}"
    if step.is_read:
        if VERBS.get(last, "open" if step.selectors[1:] else "get") != "get":
            return f"{last}_{noun}_page"
        if words[1:] and VERBS.get(words[-2], "get") != "get":
            return f"{words[-2]}_{noun}_page"
        is_one = _ends_with_id(step) or step.route.rstrip("/").rpartition("/")[2].isdigit()
        return f"get_{noun if is_one or last in VERBS else last or 'home'}"
    subject = None if (index := bound.subject(step)) is None else bound.steps[index]
    if subject and subject.form == step.form and any(e.name == "id" for e in step.body_slots):
        return f"update_{noun}"
    if verb := VERBS.get(last):
        return f"{verb}_{noun}"
    has_subject, is_singular = subject is not None, singular(last) == last
    names_record = any(slots_of(step.path)) or (has_subject and not step.has_number)
    if method == "POST" and _ends_with_id(step):
        return f"update_{noun}"
    if method in ("POST", "GET") and is_singular and names_record and words[1:]:
        return f"{last}_{singular(words[-2])}"
    is_new_key = method == "PUT" and (not has_subject or not _ends_with_id(step))
    return f"{'set' if is_new_key else _METHODS.get(method, 'send')}_{noun}"


def button_name(bound: BoundRequests, step: Step, label: str) -> str:
    """Return `add_to_basket` for that button, and `save_profile` for "Save". It may be empty."""
    name = snake_case(label.lower())
    if not label.isascii() or not 0 < len(name) <= _MAX_LENGTH:
        return ""
    noun = "account" if step.index in bound.account else noun_of(step)
    if "_" not in name and name != noun:
        name += f"_{noun}"
    return name if name not in names_of(*CHECKED_VERBS) else ""


def differences(step: Step, others: Sequence[Step]) -> list[str]:
    """Return the words of a request that others with its name lack, such as a field's name."""
    shared = {*_words(each) for each in others}
    return [each for each in _words(step) if each not in shared and 0 < len(each) <= _MAX_LENGTH]


def _words(step: Step) -> list[str]:
    slots = [*(each for _, each in step.query), *step.body_slots]
    choices = (str(each.recorded) for each in slots if each.is_choice)
    fields = (key for place, _ in leaves(step.body) for key in place if isinstance(key, str))
    flags = (f"not_{at[-1]}" for at, value in leaves(step.body) if at and value is False)
    typed = (f"with_{short_name(e.name)}" for e in slots if isinstance(e.options[0], Unique))
    numbers = (
        f"{short_name(e.name)}_{e.recorded}"
        for e in slots
        if re.fullmatch(r"\d\d?", str(e.recorded)) and isinstance(e.origin, Fixed)
    )
    others = (*choices, *fields, *(each.name for each in slots), step.method, *flags, *typed)
    return [*path_words(step.path), *map(snake_case, others), *filter(str.isidentifier, numbers)]


def value_name(slot: Slot, owner: Step, *, is_in_path: bool) -> str:
    """Return a name of at least two words, which cannot hide a keyword or a response's field."""
    name = snake_case(slot.name)[:_MAX_LENGTH].rstrip("_")
    if is_in_path or not name or (ID.fullmatch(name) and "_" not in name):
        return f"{(is_in_path and name) or noun_of(owner)}_id"
    return name if "_" in name else f"{name}_value"


def _own_name(step: Step) -> str:
    method = str(step.path[0]).rpartition(".")[2] if step.method == GRPC else ""
    name = snake_case(step.name or method or step.operation)
    return name if len(name) <= _MAX_LENGTH or step.operation else ""


def _ends_with_id(step: Step) -> bool:
    return isinstance(next((each for each in reversed(step.path) if each != ""), ""), Slot)
