"""The command `planc init`, which writes the first plan for an existing system.

    starting    finds out how the system starts, from a command or a Compose file
    recording   records the requests of one use
    binding     finds where each value of a request comes from, so that it can be sent again
    guessing    makes a recording with a survey, if the user has made none
    learning    replays the requests, and finds the reads and rows that show each write
    printing    writes the plan, or merges it into an existing one
    trying      runs the plan without faults, and keeps what has passed

`project_files` leads a Compose stack through these stages, and `recording_again` updates a plan.
"""
