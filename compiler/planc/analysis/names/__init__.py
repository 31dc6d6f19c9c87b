"""The declared names and their scopes, and which declarations a scenario needs."""
