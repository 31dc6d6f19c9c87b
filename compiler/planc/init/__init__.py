"""The command `planc init`, which writes the first plans for an existing system.

    starting        starts a stack
    recording       records the requests of one use
    binding         finds where each recorded value comes from
    guessing        proposes requests if there is no recording
    learning        repeats the writes for a load, and finds the reads and rows that show each one
    printing        writes requests and loads, or merges a load into an existing plan
    trying          runs a load without faults, and keeps what has passed
    recorded_plan   replays the whole recording, and writes it as the first plan

`project_files` leads a Compose stack through these stages, and `service` a start command.
`demo` is the project for a user who has neither.
"""
