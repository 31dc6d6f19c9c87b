"""The last step of `make run`, which succeeds only if a run has violated a safety check.

    python require_caught.py REPORTS

The exit status of `planc run` is not enough, because an error in a plan or a node gives 1 too.
"""

import json
import sys
from pathlib import Path


def is_caught(summary: Path) -> bool:
    scenario = json.loads(summary.read_bytes())
    return scenario["verdict"] == "failed" and any(
        (each["kind"], each["concern"], each["result"]) == ("check", "safety", "failed")
        for each in scenario["expectations"]
    )


if __name__ == "__main__":
    if not any(map(is_caught, Path(sys.argv[1]).glob("**/scenarios/*/summary.json"))):
        sys.exit("\nThe planted bug was not caught.")
    print("\nThat failure was intended: planc caught the planted bug.")
