"""The static timeline of a scenario, which says when each statement starts and ends.

`lint`, `diff`, `show` and the editor's hints all read their times from `timed_statements`.
"""

from planc.model.timeline.times import Guesses as Guesses
from planc.model.timeline.times import Time as Time
from planc.model.timeline.values import Constants as Constants
from planc.model.timeline.values import Values as Values
from planc.model.timeline.walk import BRANCHES as BRANCHES
from planc.model.timeline.walk import LOOPS as LOOPS
from planc.model.timeline.walk import Ending as Ending
from planc.model.timeline.walk import Timed as Timed
from planc.model.timeline.walk import flattened as flattened
from planc.model.timeline.walk import timed_statements as timed_statements
