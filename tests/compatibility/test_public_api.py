"""Every Python name that the manual makes public is still available.

Each line of `public_api.txt` is `module:name(parameters) attribute attribute(parameters) ...`.
A release adds the names that its manual adds. To remove one is a break, and needs an upgrade step.
"""

import importlib
import inspect
from annotationlib import Format, get_annotations
from collections import defaultdict
from pathlib import Path

import pytest

RECORDED = defaultdict(list)
for line in (Path(__file__).parent / "public_api.txt").read_text(encoding="utf-8").splitlines():
    module, _, entry = line.partition(":")
    RECORDED[module].append(entry.split())


def split(member):
    name, _, parameters = member.rstrip(")").partition("(")
    return name, parameters.split(",") if parameters else []


def has_attribute(owner, name):
    declared = (get_annotations(base, format=Format.STRING) for base in owner.__mro__)
    return hasattr(owner, name) or any(name in annotations for annotations in declared)


def rejected(function, parameters):
    """Return the parameters that a function no longer accepts by keyword."""
    if not parameters:
        return []
    signature = inspect.signature(function, annotation_format=Format.STRING)
    accepted = getattr(function, "model_fields", None) or signature.parameters
    return [name for name in parameters if name not in accepted]


@pytest.mark.parametrize("module", RECORDED)
def test_names_attributes_and_keywords_are_available(module):
    loaded = importlib.import_module(module)
    missing = []
    for head, *members in RECORDED[module]:
        name, parameters = split(head)
        if not hasattr(loaded, name):
            missing.append(name)
            continue
        value = getattr(loaded, name)
        missing += [f"{name}({keyword}=)" for keyword in rejected(value, parameters)]
        if getattr(value, "_is_protocol", False):
            # Plug-ins implement these members, and the examples of the manual run such plug-ins.
            continue
        for attribute, keywords in map(split, members):
            if not has_attribute(value, attribute):
                missing.append(f"{name}.{attribute}")
            elif keywords:
                lost = rejected(getattr(value, attribute), keywords)
                missing += [f"{name}.{attribute}({keyword}=)" for keyword in lost]
    assert missing == []
