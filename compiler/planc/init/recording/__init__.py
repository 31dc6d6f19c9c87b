"""The sources of the traffic from which `planc init` learns."""
