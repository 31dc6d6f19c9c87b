"""The optional subcommands of `planc`, one module each, as in `planc.cli.verbs`."""
