"""Real applications on which `planc init` learns from a recording. README.md gives the method."""
