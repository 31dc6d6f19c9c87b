"""Assignment of scenarios to the shards of `planc run --shard`."""

import hashlib


def shard_of(plan: str, test: str, count: int) -> int:
    """Return the shard, from 1, of a test with its case. No other test influences it."""
    digest = hashlib.sha256(f"{plan}::{test}".encode("utf-8", "surrogatepass")).digest()
    return int.from_bytes(digest[:8]) % count + 1
