"""Git blob hashes, which identify a version of a file's content."""

from hashlib import sha1


def blob_hash(data: bytes) -> str:
    return sha1(b"blob %d\0" % len(data) + data, usedforsecurity=False).hexdigest()
