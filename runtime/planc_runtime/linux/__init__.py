"""Linux process supervision, networking and fault injection, shared by the `local` and `docker`
backends.

These modules import no backend.
"""
