"""Saving of the coverage counters of running processes, which a kill would otherwise discard.

| program | how its counters are saved |
| --- | --- |
| Python, Node.js, JVM | A hook that planc has loaded saves them on request (`hooks`). |
| Go | They are copied from the process's memory into Go's own format (`go_counters`). |
| Rust, C, C++ | The process is made to call its own function for that (`remote_call`). |

The modules use only the standard library, because the privileged container of the `docker` backend
runs them.
"""
