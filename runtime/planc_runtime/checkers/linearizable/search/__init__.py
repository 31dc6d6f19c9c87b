"""General linearizability search for any model, bounded by a budget."""
