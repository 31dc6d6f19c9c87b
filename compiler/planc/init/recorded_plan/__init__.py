"""The recorded plan, which sends the requests of a recording in their order, each as its user."""
