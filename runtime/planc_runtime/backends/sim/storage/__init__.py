"""The simulated disk, which tracks what a power cut leaves of files and directories."""
