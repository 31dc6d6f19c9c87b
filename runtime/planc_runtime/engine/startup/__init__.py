"""Start-up of a scenario's backend, mock servers and clusters."""
