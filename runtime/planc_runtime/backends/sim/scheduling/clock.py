"""Monotonic and wall clocks of a simulated host, as functions of virtual time.

The monotonic clock counts from boot and never goes back. The wall clock can have an `offset`. Drift
changes the rate of both clocks and of the host's timers, as a bad oscillator does.
"""

EPOCH = 1_767_225_600.0
"""The wall clock time at the start of every simulation: 2026-01-01 00:00:00 UTC."""


class Clock:
    """Converts between virtual time and one host's clocks."""

    __slots__ = ("_gained", "anchor", "base", "drift", "offset", "reads")

    def __init__(self, boot: float = 0.0) -> None:
        self.anchor = 0.0
        """The virtual time at which the clock began to run at its current rate."""
        self.base = boot
        """The monotonic clock's value at `anchor`."""
        self._gained = 0.0
        self.drift = 0.0
        self.offset = 0.0
        self.reads = 0
        """Number of wall clock reads, plus monotonic clock reads under drift."""

    def monotonic(self, virtual: float) -> float:
        if self.drift:
            self.reads += 1
            return self.base + (virtual - self.anchor) * (1.0 + self.drift)
        return self.base + (virtual - self.anchor)

    def wall(self, virtual: float) -> float:
        return EPOCH + virtual + self.offset + self.gained(virtual)

    def gained(self, virtual: float) -> float:
        """Return the seconds by which drift has moved the wall clock."""
        return self._gained + (virtual - self.anchor) * self.drift

    def span(self, seconds: float) -> float:
        """Return the virtual seconds that pass while this host counts `seconds`."""
        return seconds / (1.0 + self.drift) if self.drift else seconds

    def virtual(self, monotonic: float) -> float:
        """Return the virtual time at which the monotonic clock shows `monotonic`."""
        return self.anchor + self.span(monotonic - self.base)

    def set_drift(self, drift: float, virtual: float) -> None:
        """Change the clock rate from now on.

        When the drift is removed, the wall clock is corrected, as NTP would do. The monotonic clock
        keeps what it gained, because it must never jump.
        """
        gained = self.gained(virtual)
        self.base = self.monotonic(virtual)
        self.anchor = virtual
        self._gained = gained if drift else 0.0
        self.drift = drift
