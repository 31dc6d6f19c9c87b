"""The conversion of recorded requests into steps that can be sent again, with their values."""
