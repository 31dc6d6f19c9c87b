"""The isolation of a simulated run, whose nodes are Python code in planc's own interpreter."""
