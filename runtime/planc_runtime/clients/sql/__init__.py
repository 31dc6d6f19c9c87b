"""The SQL client, on any driver of the Python Database API."""
