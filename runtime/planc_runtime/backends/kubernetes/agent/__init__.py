"""The fault agents, which run in ephemeral containers of the target pods.

The runner sends their source over the exec connection, so they use only the standard library and
the modules that `faults.agent_session` lists. They count against the memory limit of their pod,
so they also avoid large modules, such as `pathlib`, `logging` and `concurrent.futures`.
"""
