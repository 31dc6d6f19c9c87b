collect_ignore = ["plans"]
