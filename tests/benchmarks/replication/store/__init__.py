"""A small Raft store, which is correct unless the variable `BUG` names a defect."""
