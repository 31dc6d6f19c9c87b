"""The stage of a hunt that gives each `explore together` more time than a run does."""
