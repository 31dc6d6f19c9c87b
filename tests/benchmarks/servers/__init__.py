"""Measurement of the start-up time of three-node clusters, with planc and by hand."""
