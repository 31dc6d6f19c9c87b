"""The one judgement of whether a service works again after its faults.

`answers` defines an error, `healing` the time of the heal, `exemptions` what is not required, and
`retries` the loop. The other modules apply them to loads, keys, flows, restarted nodes and test
commands, and `check` is the entry point.
"""
