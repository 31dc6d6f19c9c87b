"""TLS support: a per-scenario certificate authority, handshakes and error descriptions."""
