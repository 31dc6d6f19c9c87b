"""Reader and runners for the code blocks of the manual."""
