"""What every layer may know of its session: the request, the settings and the terminal."""
