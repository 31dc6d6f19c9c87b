"""The packages of a test process that its simulated nodes need no copy of.

At each switch to a node, the simulator hides every loaded module that the node could import for
itself. A process that has collected the whole suite has about two thousand of them, and hiding
them slows down each short simulation. A module in a node's own folders is still private.
"""

import sys

_TOOLS = frozenset({
    "aio_pika", "aiormq", "cattrs", "docker", "execnet", "jinja2", "jsonschema", "lark",
    "lsprotocol", "markdown_it", "mdurl", "opentelemetry", "packaging", "pamqp", "platformdirs",
    "playwright", "pygls", "pygments", "referencing", "rich", "support", "tests",
})  # fmt: skip
"""No simulated service of the tests keeps its state in these."""


def share_with_nodes() -> None:
    """Leave the tools, and the loaded packages that have test modules, visible to all nodes."""
    of_tests = {name.partition(".")[0] for name in list(sys.modules) if ".test_" in name}
    for name in ("package_sharing_policy", "module_isolation"):
        # A session that has not loaded the simulator is small, or its platform has no simulator.
        if module := sys.modules.get(f"planc_runtime.backends.sim.processes.{name}"):
            module.ALWAYS_SHARED |= _TOOLS | of_tests
