"""The kind of remark that a terminal leaves out."""


class Routine(str):
    """A remark that only counts, or says how planc did what the plan asks for.

    `planc run -v` and the reports show it. A plain string is always printed, so a remark on a
    skipped or weakened check cannot be hidden by an oversight.
    """

    __slots__ = ()
