"""The limit on what a simulation may do while it runs ahead of its test, beside others."""

import os

from planc_host.forked_call import in_parent


class Lane:
    is_current = False
    """True in a lane of `pytest_plugin.simulation_lanes`, and in the fork of its simulation."""


def leave_lane() -> None:
    """Call this before anything that private files do not cover, such as a use of the terminal.

    It ends a lane, and the session then runs the scenario in its turn.
    """
    if Lane.is_current:
        in_parent(os._exit, 1)
