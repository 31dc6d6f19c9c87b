"""Loading of a project's plans, and lookup of the other files that they name."""
