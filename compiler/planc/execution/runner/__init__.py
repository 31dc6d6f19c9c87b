"""Test runner that executes compiled plans in pytest processes, and collects the results.

Scenarios always run in another process. The runner sends it a `planc_runtime.session.request`, and
reads its progress lines and files through `planc_runtime.results`. Nothing here prints.

The runner writes a `SessionRequest` to `.request.json` in the report directory. The session also
inherits a pipe for progress lines, the lock on the report directory, and a pipe that closes when
the runner dies, which stops the session.
"""
