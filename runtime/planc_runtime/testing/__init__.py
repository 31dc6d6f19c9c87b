"""Test support for the authors of backends: the conformance suite and its fixtures."""
