"""The first stage of `planc init`, which finds out how a system starts, and starts it."""
