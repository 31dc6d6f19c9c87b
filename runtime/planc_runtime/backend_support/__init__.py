"""Portable building blocks that all backends share, including plug-ins."""
