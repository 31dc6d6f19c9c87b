"""The comments by which later hunts recognize a finding.

The heading of a file names the services and the symptoms. Each scenario names its cause, and its
symptoms if they differ from those of the heading:

    # Service: plans/shop.plan#api
    # Symptom: exit; how: KeyError; cluster: api
    # Cause: db restarts; faults: restart
"""

import re
from collections.abc import Iterator, Sequence

from planc.hunt.findings.failure_signature import Cause, Signature, Symptom

_SERVICE, _SYMPTOM, _CAUSE = "Service", "Symptom", "Cause"
_ANY_TIME, _NO_FAULT = "faults at any time", "the load alone"
_ESCAPE = re.compile(r"\\u\{([0-9a-f]{1,5}|10[0-9a-f]{4})\}")


def heading_lines(signature: Signature) -> Iterator[str]:
    yield "Keep the next lines and each cause, so that later hunts recognize this finding."
    yield from (_line(_SERVICE, each) for each in signature.services)
    yield from map(_symptom_line, signature.symptoms)


def scenario_lines(signature: Signature, heading: Signature) -> Iterator[str]:
    if signature.symptoms != heading.symptoms:
        yield from map(_symptom_line, signature.symptoms)
    cause = signature.cause
    place = cause.place or (_ANY_TIME if cause.kinds else _NO_FAULT)
    yield _line(_CAUSE, place, during=cause.activity, faults=" ".join(cause.kinds))


def read_signature(comments: Sequence[str], heading: Sequence[str]) -> Signature | None:
    """Return the signature in the comments of a scenario and those of its file's heading."""
    for cause in reversed(_entries(_CAUSE, comments)):
        symptoms = tuple(
            Symptom(each[_SYMPTOM], each.get("how", ""), each.get("cluster", ""))
            for each in _entries(_SYMPTOM, comments) or _entries(_SYMPTOM, heading)
        )
        if symptoms:
            services = tuple(each[_SERVICE] for each in _entries(_SERVICE, heading))
            place = "" if cause[_CAUSE] in (_ANY_TIME, _NO_FAULT) else cause[_CAUSE]
            kinds = tuple(cause.get("faults", "").split())
            return Signature(services, symptoms, Cause(kinds, place, cause.get("during", "")))
    return None


def _symptom_line(symptom: Symptom) -> str:
    return _line(_SYMPTOM, symptom.check, how=symptom.manner, cluster=symptom.cluster)


def _line(label: str, value: str, **details: str) -> str:
    fields = {label: value} | {name: text for name, text in details.items() if text}
    return "; ".join(f"{name}: {_escaped(text)}" for name, text in fields.items())


def _escaped(text: str) -> str:
    def escape(character: str) -> str:
        return f"\\u{{{ord(character):x}}}"

    text = "".join(e if e.isprintable() and e not in ";\\" else escape(e) for e in text)
    # Editors and the formatter trim the spaces at the end of a line.
    return re.sub("^ | $", lambda space: escape(space[0]), text)


def _entries(label: str, comments: Sequence[str]) -> list[dict[str, str]]:
    lines = (each.removeprefix("#") for each in comments if each.startswith(f"# {label}:"))
    return [dict(map(_field, line.split(";"))) for line in lines]


def _field(text: str) -> tuple[str, str]:
    name, _, value = text.partition(":")
    return name.strip(), _ESCAPE.sub(lambda escape: chr(int(escape[1], 16)), value.strip())
