"""The environment variable that forces the network mode of the `local` backend."""

VARIABLE = "PLANC_NETWORK_MODE"
