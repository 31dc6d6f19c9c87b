"""A node of shop.plan, which takes the loads. Its times are in milliseconds.

What a load gets depends only on the time, and not on the number of earlier requests. The requests
that planc adds therefore change no measure.
"""

DEFECTS = ("forgets", "lags", "locks", "abandons", "dawdles", "keeps")
JOB_TIME, LAG, REPORT_TIME = 100, 700, 300


class Shop:
    """The state of one process. `disk` is what outlasts a restart."""

    def __init__(self, clock, defects, disk=None):
        self.clock, self.defects = clock, defects
        self.is_locked = disk is not None and "locks" in defects
        self.disk = {"items": {}, "jobs": {}, "charges": 0} if disk is None else disk
        if "forgets" in defects:
            self.disk["items"] = {}
        self.refusal = self.slowness = (0, 0)
        self.stale_until = self.errors = 0
        self.stale_keys = set()
        if disk is not None:
            self.wake()

    def restarted(self):
        return Shop(self.clock, self.defects, self.disk)

    def wake(self):
        """Note that the process has not run for a while."""
        if "lags" in self.defects:
            self.stale_until, self.stale_keys = self.clock() + LAG, set(self.disk["items"])

    def duration(self, operation):
        delay, end = self.slowness
        if operation in ("browse", "item") and self.clock() < end:
            return delay
        return REPORT_TIME if operation == "report" else 0

    def refuse(self, code, length):
        self.refusal = int(code), self.clock() + int(length)
        return 200, "ok"

    def delay(self, delay, length):
        self.slowness = int(delay), self.clock() + int(length)
        return 200, "ok"

    def browse(self):
        code, end = self.refusal
        if self.is_locked or self.clock() < end:
            self.errors += 1
            return 500 if self.is_locked else code, "refused"
        return 200, "ok"

    def item(self, key):
        return self.browse()

    def report(self):
        return 200, {"latency": 0, "rows": 3}

    def metrics(self):
        return 200, f"# TYPE errors_total counter\nerrors_total {self.errors}\n"

    def write(self, key, value):
        code, text = self.browse()
        if code == 200:
            self.disk["items"][str(key)] = str(value)
            self.stale_keys.discard(str(key))
        return code, text

    def read(self, key):
        is_stale = self.clock() < self.stale_until and str(key) in self.stale_keys
        return 200, None if is_stale else self.disk["items"].get(str(key))

    def save(self, key):
        return self.write(key, key)

    def find(self, key):
        return (200, str(key)) if str(key) in self.disk["items"] else (404, "absent")

    def erase(self, key):
        if "keeps" not in self.defects:
            self.disk["items"].pop(str(key), None)
        return 200, "ok"

    def submit(self, job):
        code, text = self.browse()
        if code == 200:
            jobs = self.disk["jobs"]
            due = self.clock() + JOB_TIME * (5 if "dawdles" in self.defects else 1)
            jobs[str(job)] = None if "abandons" in self.defects and len(jobs) % 2 else due
        return code, text

    def state(self, job):
        due = self.disk["jobs"].get(str(job))
        return 200, {"done": due is not None and self.clock() >= due}

    def pay(self):
        self.disk["charges"] += 1
        return self.charges()

    def charges(self):
        return 200, self.disk["charges"]
