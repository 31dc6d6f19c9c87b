"""Analysis of `scenario`: its settings, its table of cases, and the checks of it as a whole."""
