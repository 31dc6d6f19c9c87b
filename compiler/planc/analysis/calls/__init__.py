"""Analysis of calls: client operations, HTTP requests, commands and Python functions."""
