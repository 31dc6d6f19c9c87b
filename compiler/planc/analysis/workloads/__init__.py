"""Analysis of `workload`, with its generated values, its subscribers or its test command."""
