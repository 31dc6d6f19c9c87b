"""The replicated state machine. A command is an HTTP method, a resource and an argument."""

import json

Response = tuple[int, str]
OK = (200, "")
ABSENT = (404, "absent")
CONFLICT = (409, "conflict")


def apply(state: dict, command: list) -> Response:
    if command[0] in ("noop", "members"):
        return OK
    method, kind, name, argument = command
    key = f"{kind}/{name}"
    match method, kind:
        case "GET", "kv":
            return (200, state[key]) if key in state else ABSENT
        case "PUT", "kv":
            state[key] = argument
        case "DELETE", "kv":
            state.pop(key, None)
        case "POST", "kv":
            old, new = argument
            if state.get(key) != old:
                return CONFLICT
            state[key] = new
        case "GET", "list":
            return 200, json.dumps(state.get(key, []))
        case "POST", "list" | "queue":
            state.setdefault(key, []).append(argument)
        case "DELETE", "queue":
            return (200, state[key].pop(0)) if state.get(key) else ABSENT
        case "PUT", "lock":
            if state.setdefault(key, argument) != argument:
                return CONFLICT
        case "DELETE", "lock":
            if state.get(key) != argument:
                return CONFLICT
            del state[key]
        case "POST", "txn":
            return transact(state, argument)
        case _:
            return 405, "method not allowed"
    return OK


def transact(state: dict, steps: list) -> Response:
    """Run list-append steps. Lists are replaced, so a shallow copy of `state` is isolated."""
    completed = []
    for verb, name, value in steps:
        key = f"list/{name}"
        elements = state.get(key, [])
        if verb == "append":
            state[key] = [*elements, value]
            completed.append([verb, name, value])
        else:
            completed.append([verb, name, elements])
    return 200, json.dumps(completed)
