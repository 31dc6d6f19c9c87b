"""The mount points of this process, from /proc."""

import os
import re

from planc_host.path_containment import is_below


class MountTable:
    def __init__(self) -> None:
        self.kinds: dict[str, str] = {}
        """The type of the topmost file system at each mount point."""
        with open("/proc/self/mountinfo", "rb") as lines:
            for words in (line.split(b" ") for line in lines):
                point = re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), words[4])
                self.kinds[os.fsdecode(point)] = words[words.index(b"-") + 1].decode()

    def below(self, folder: str) -> list[str]:
        """Return the mount points below a folder, without those below another of them."""
        inner = [each for each in self.kinds if is_below(each, folder)]
        return [each for each in inner if not any(is_below(each, other) for other in inner)]
