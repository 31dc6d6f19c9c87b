from support.sandboxes import folder, user  # noqa: F401
