"""The runs without a disturbance, which show the jobs, the timers and the random cells."""
