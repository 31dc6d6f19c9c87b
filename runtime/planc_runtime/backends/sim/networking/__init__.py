"""The simulated network: its links, DNS, TCP and UDP, and the sockets of programs."""
