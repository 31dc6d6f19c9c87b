"""The stored releases are users' projects: tests run copies of them and never collect them."""

collect_ignore = ["first_release", "second_release", "third_release", "fourth_release"]
