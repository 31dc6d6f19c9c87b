"""What a repository says about the variables of its service, read without running anything."""
