"""Memory use does not grow with the number of runs in one process."""

import sys
import weakref

from planc_runtime.backends.sim.processes.garbage_collection import CollectionPolicy


class World:
    def __init__(self, blocks):
        self.itself = self
        self.things = [object() for _ in range(blocks)]


def test_garbage_from_earlier_runs_does_not_accumulate():
    garbage, worlds = CollectionPolicy(), weakref.WeakSet()
    blocks = sys.getallocatedblocks() // 3
    for _ in range(4):
        with garbage.manual_collection():
            world = World(blocks)
        worlds.add(world)
        del world
    assert len(worlds) <= 2
