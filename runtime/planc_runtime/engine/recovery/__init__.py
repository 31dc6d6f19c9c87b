"""The probing of whether a service works again after its faults. The judge has the rules.

`answers` defines an error, `healing` the time of the heal, `circumstances` what may be exempt, and
`retries` the loop. The other modules apply them to loads, keys, flows, restarted nodes and test
commands, and `check` is the entry point.
"""
