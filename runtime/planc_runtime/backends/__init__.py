"""The built-in backends (`sim`, `local` and `docker`), which never import each other."""
