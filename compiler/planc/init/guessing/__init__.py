"""The survey that guesses the requests of a running stack, if there is no recording."""
