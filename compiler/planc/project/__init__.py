"""The project as the commands see it: its configuration, plan files and compiled scenarios."""
