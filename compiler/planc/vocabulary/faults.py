"""Re-export of the fault table that the compiler shares with the runtime."""

from planc_vocabulary.faults import FAULTS as FAULTS
from planc_vocabulary.faults import FaultDefinition as FaultDefinition
