"""The sandbox of a command that is no part of a scenario; see `planc_runtime.sandbox_request`."""
