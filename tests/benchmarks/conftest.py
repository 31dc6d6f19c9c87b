# The plans in hunted/ are inputs of the hunt benchmark, and pytest does not collect them.
collect_ignore = ["hunted"]
