"""Regular expression that validates the name of the host from which a plan sends a call."""

import re

HOST_NAME = re.compile(r"[A-Za-z0-9_-]{1,30}")
HOST_HELP = "name a node, or name a host with a string of up to 30 letters, digits, `-` and `_`"
