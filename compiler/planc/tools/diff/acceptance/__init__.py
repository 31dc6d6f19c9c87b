"""The changes that a project accepts, with `allow` in a plan or `removed:` in planc.yaml."""
