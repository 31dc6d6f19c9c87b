"""The deterministic event loop, its virtual time, and the tasks and threads that it runs."""
