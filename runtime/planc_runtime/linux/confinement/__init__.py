"""The confinement of programs that run in a copy of the project, on a host without namespaces.

Landlock refuses their writes to the user's files. It cannot report a refusal, ignores changes of
modes and times, and cannot tell a new file in /tmp from an old one. A seccomp listener therefore
sees each call first. It does those three jobs, and makes the home folder copy-on-write.
"""
