"""The parts of the capability `at_step` that all backends share; see `interfaces.io_steps`.

A backend turns each call of a node into an `Attempt`, with `Conversation` and `FileSteps`. The
world's `StepWatch` records attempts in traces, and decides at which of them a node is held.
"""
