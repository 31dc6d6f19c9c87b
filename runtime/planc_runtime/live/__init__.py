"""A cluster that stays up after its scenario, and obeys the command that started the session."""
