"""The project for a service that starts from a command, on the backend `local`."""
