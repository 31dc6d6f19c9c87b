"""What the files of a project say about its services, including those that did not run.

Reports are also written under plain pytest, so this needs neither the parser nor the command.
"""

import posixpath
import re
from collections import Counter

import yaml

from planc_host.text_files import decode_text
from planc_runtime.code_coverage.source_tree import SourceTree

_SERVICE = re.compile(rb"^[ \t]*service[ \t]+(\w+)", re.MULTILINE)


def count_services(tree: SourceTree) -> Counter[str]:
    """Count the declarations of each name in the project's plans and libraries."""
    plans = (each for each in tree.paths if each.endswith(".plan") and not each.startswith("../"))
    return Counter(name.decode() for plan in plans for name in _SERVICE.findall(tree.data(plan)))


def read_sources(tree: SourceTree) -> dict[str, list[str]]:
    """Return `sources` of planc.yaml. `planc check` reports what is invalid and ignored here."""
    try:
        entries = yaml.safe_load(decode_text(tree.data("planc.yaml")))["sources"].items()
    except yaml.YAMLError, TypeError, KeyError, AttributeError, ValueError:
        return {}
    return {
        str(service): [posixpath.normpath(str(each).replace("\\", "/")) for each in places]
        for service, places in entries
        if isinstance(places, list)
    }
