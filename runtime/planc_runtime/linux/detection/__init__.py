"""Detection of the network modes that this host allows, with fixes for those that it does not."""
