"""A multi-tenant document gateway with authentication, authorization and encrypted storage."""
