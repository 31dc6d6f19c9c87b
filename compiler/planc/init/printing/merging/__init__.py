"""The parts of `plan_update`, which brings a new recording into a plan that may have edits."""
