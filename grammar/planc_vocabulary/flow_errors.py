"""The errors after which a flow goes on, because the plan examines them."""

from typing import Literal

AcceptedErrors = Literal["none", "absence", "rejection", "response", "response or timeout"]
"""Each value accepts the errors of those before it. An absence is a 404 or 410 after a read."""

SUCCEEDED_FIELD, TIMED_OUT_FIELD = "succeeded", "timed_out"
"""The fields of a response that `expect call OP()` and `expect call OP() times out` read."""
