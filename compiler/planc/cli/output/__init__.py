"""Terminal renderers for the progress and results of the `planc` subcommands."""
