"""The fault agents, which run in ephemeral containers of the target pods.

The runner sends their source over the exec connection, so they use only the standard library and
the modules that `faults.agent_session` lists.
"""
