"""Syntax of the host names that may follow `from` in a call."""

import re

HOST_NAME = re.compile(r"[A-Za-z0-9_-]{1,30}")
HOST_HELP = "name a node, or name a host with a string of up to 30 letters, digits, `-` and `_`"
