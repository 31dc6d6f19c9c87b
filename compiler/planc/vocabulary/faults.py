"""Re-export of the fault table that the compiler shares with the runtime."""

from planc_vocabulary.fault_definition import FaultDefinition as FaultDefinition
from planc_vocabulary.faults import FAULTS as FAULTS
