"""The runner on a container engine, for the backends that this host cannot run itself."""
