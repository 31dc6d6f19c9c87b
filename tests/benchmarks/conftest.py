# These plans are inputs of the hunt benchmarks, and pytest does not collect them.
collect_ignore = [
    "applications",
    "hunted",
    "real_bugs",
    "replication",
    "web_service/plans",
    "web_service/generated",
]
