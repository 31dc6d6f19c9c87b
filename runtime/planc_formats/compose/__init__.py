"""Reader of Compose files, shared by the compiler and the runtime.

    yaml_tree -> interpolation -> long_form -> merging -> settings -> validation
    \\__________________ documents: extends, include _____/       loader: the result

The compiler reads a stack for its names, ports and diagnostics, without the process environment.
The runtime reads it again with the environment, so no value has to pass through a generated module.

To apply another Compose key, add it to `compose/settings.py`, lower it in `compose_lowering.py`,
and add it to the generator in `tests/runtime/compose`, which compares the reader with
`docker-compose config`.
"""
