"""A node of counters.plan. The reference calls `Counter` directly, and planc over HTTP."""

DEFECTS = ("forgets", "drops", "doubles", "overflows", "loops")
PAGES = ([1, 2], [3, 4], [5])


class Counter:
    """The state of one process."""

    is_locked = False

    def __init__(self, index, defects, stored=0):
        self.index, self.defects = index, defects
        self.count = 0 if "forgets" in defects else stored
        self.is_sick = False
        self.additions = self.flaky_requests = 0

    def restarted(self, count=None):
        return Counter(self.index, self.defects, self.count if count is None else count)

    def duration(self, operation):
        return 0

    def status(self):
        overflows = "overflows" in self.defects and self.count > 3
        # Each node claims to lead, so the running node with the highest count is `leader(store)`.
        # That is a failover without any delay.
        term = 10 * (self.count + 1) - self.index
        return 200, {"count": self.count, "healthy": not (self.is_sick or overflows), "term": term}

    def add(self, amount):
        self.additions += 1
        if "doubles" in self.defects and self.index == 2:
            amount *= 2
        if "drops" not in self.defects or self.additions % 2:
            self.count += amount
        return 200, self.count

    def total(self):
        return 200, self.count

    def account(self):
        owner = {"name": "ann", "admin": True}
        return 200, {"balance": self.count, "owner": owner, "flags": [False], "open": "false"}

    def rows(self):
        names = ("red", "red", "blue")[: self.count]
        return 200, [{"id": number, "name": name} for number, name in enumerate(names)]

    def page(self, cursor):
        following = (cursor + 1) % len(PAGES)
        is_last = following == 0 and "loops" not in self.defects
        return 200, {"items": PAGES[cursor], "next": None if is_last else following}

    def sicken(self):
        self.is_sick = True
        return 200, "ok"

    def cure(self):
        self.is_sick = False
        return 200, "ok"

    def busy(self):
        return 503, "busy"

    def flaky(self):
        self.flaky_requests += 1
        return (503, "busy") if self.flaky_requests % 2 else (200, "ok")
