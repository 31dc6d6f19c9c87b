"""The copy-on-write view of this host's files in which nodes run."""
