"""The knowledge of which nodes own a key, and the three sources from which it comes."""
