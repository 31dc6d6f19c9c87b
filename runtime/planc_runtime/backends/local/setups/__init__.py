"""Reuse of the results of `setup` commands across runs.

docs/reference/services.md#reusing-a-setup says when a copy of a node's directory replaces one.

The key is a hash of the arguments, the environment, the directory before the command, the node's
name and address, and the user. It has placeholders for the node's directory and `TMPDIR`, and with
`setup once` for the project. A result that contains the run's directory or a random loopback
address is refused. One that read or names the project or `TMPDIR` serves only that folder.

Each path that the command opened or looked up is an input, also if it was absent, so a new program
earlier on the `PATH` counts. `/proc`, `/sys` and `__pycache__` are no inputs. A command reads the
clock and random numbers unseen, so two runs at least a second apart must leave equal bytes. Both
may have written the date, so the record ends at midnight.

Under `linux.syscalls.access_observer`, each call with a path waits for the node supervisor. The
first run of a plain `setup` is therefore not observed, and the second only if the first was slow
and changed a file. An objection is kept for an hour, so that a migration is not observed in each
run. A signal can end that wait, and `stat` then fails with EINTR in dash or Python. The observer
sees this as a gap in the kernel's numbers of the calls. After a gap, or a failure that follows its
refusal of io_uring, the directory is put back and the command runs again unobserved, unless it has
had an effect outside the directory.

A copy keeps owners, modes, extended attributes, links and holes, and its file times move forward by
the age of the result. `write_back` syncs it, so `initdb` runs without its own syncs, which are
serial.

A node with a `sandbox` is not observed in this way. `shared_runner` passes the result of its
`setup once`, such as a migration, to the other scenarios of the same run. Of the later runs, only a
replay of `explore together` gets it, through `replay_copy` and `opened_sources`.

Containers prepare nothing. The entrypoint of a database's image initialises its volume and starts
the server in one process, so no moment is known at which the volume is complete and still unused.
A job such as a migration writes into another node.
"""
