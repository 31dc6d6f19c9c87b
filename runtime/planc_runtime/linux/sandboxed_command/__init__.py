"""The sandbox of a command that is no part of a scenario; see `backend_support.sandbox_request`."""
