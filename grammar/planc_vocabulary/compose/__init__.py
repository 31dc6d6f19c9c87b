"""Reader of Compose files, shared by the compiler and the runtime.

    yaml_tree -> interpolation -> long_form -> merging -> settings -> validation
    \\__________________ documents: extends, include _____/       loader: the result

The compiler reads a stack for its names, ports and diagnostics, without the process environment.
The runtime reads it again with the environment, so no value has to pass through a generated module.
"""


def is_compose_file(path: str) -> bool:
    return path.lower().endswith((".yaml", ".yml"))
