# Plans to hunt from, with libraries that are put beside them first.
collect_ignore = ["hunted"]
