"""What a plan may call a host that its calls come from."""

import re

HOST_NAME = re.compile(r"[A-Za-z0-9_-]{1,30}")
HOST_HELP = "name a node, or a host by a text of up to 30 letters, digits, `-` and `_`"
