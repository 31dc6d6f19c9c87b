"""Standard library patches that give each simulated process its own time, randomness and files.

Each replacement checks which process is running. A simulated process gets the simulated behaviour,
and everything else (the test runner and its threads) gets the real one. A reference that outlives
the simulation is therefore harmless, but all patches are still undone when it ends.
"""
