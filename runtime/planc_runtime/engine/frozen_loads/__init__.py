"""The loads of simulators 1 to 7, which exist only so that pinned seeds keep their histories.

Do not change or extend this package. `engine.wiring` is its only importer, and the digests in
`tests/compatibility` pin its behaviour.
"""
