"""The runs of a hunt. A trial is a scenario with one fault schedule and one seed."""
