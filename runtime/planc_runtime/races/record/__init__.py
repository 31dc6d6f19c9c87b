"""The record of a block: its calls, runs and trials, the facts about them, and their file."""
