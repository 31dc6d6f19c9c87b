"""Analysis of `client`, with its operations, logins and flows, and of what is built on one."""
