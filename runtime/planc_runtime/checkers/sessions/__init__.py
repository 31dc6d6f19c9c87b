"""Checkers for the session guarantees, which relate the successive operations of one client."""
