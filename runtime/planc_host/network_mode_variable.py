"""The environment variable that forces a network mode, and with it the means to protect files."""

VARIABLE = "PLANC_NETWORK_MODE"
USERNS, ROOT, REDIRECT, LOOPBACK = "userns", "root", "redirect", "loopback"
