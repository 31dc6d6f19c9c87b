"""Start-up of a scenario's backend and clusters."""
