"""The HTTP/1.1 client, with its cookies and redirects."""
