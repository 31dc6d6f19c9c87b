"""The stored releases are users' projects: tests run copies of them and never collect them."""

collect_ignore_glob = ["*_release"]
