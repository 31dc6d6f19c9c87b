"""Runtime for generated test modules: it starts clusters, injects faults and checks histories."""

import sys

# Helper processes such as the supervisor start without site-packages, and load no plug-ins.
if not sys.flags.no_site:
    from planc_runtime import aliases

    aliases.install()
