"""The rules that decide which of two conditions, schemas or numbers is stricter."""
