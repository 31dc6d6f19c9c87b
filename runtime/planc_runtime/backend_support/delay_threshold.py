"""When a packet counts as late: the same on simulated links and on real ones.

Alone, because the process that carries real packets starts with every scenario that needs it.
"""

FELT = 0.001
"""Seconds: what a narrow link adds below this is lost in what any link takes."""
