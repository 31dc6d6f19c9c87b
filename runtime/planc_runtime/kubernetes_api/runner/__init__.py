"""The main process of the runner pod, and its redaction of Secrets."""
