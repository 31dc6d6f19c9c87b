"""Tables of the language's built-in faults, functions, measures, units and backends.

The compiler never imports the runtime, so its knowledge of the runtime is data in these tables. The
parser, analyzer, emitter, formatter, documentation and editor grammars all read them.
"""

from planc.vocabulary.backends import BACKENDS, Backend
from planc.vocabulary.expectations import (
    HISTORY_PROPERTIES,
    MODELS,
    WINDOWS,
    HistoryProperty,
)
from planc.vocabulary.faults import FAULTS, FaultDefinition
from planc.vocabulary.functions import FUNCTIONS, FunctionDefinition
from planc.vocabulary.keywords import (
    CLIENT_PROTOCOLS,
    DISTRIBUTIONS,
    HOOKS,
    HTTP_METHODS,
    OUTCOME_WORDS,
    ROUTES,
    SEVERITIES,
    SIGNALS,
)
from planc_vocabulary.measures import MEASURES, MeasureDefinition
from planc_vocabulary.type_names import TypeName
from planc_vocabulary.units import UNITS, Unit

__all__ = [
    "BACKENDS",
    "CLIENT_PROTOCOLS",
    "DISTRIBUTIONS",
    "FAULTS",
    "FUNCTIONS",
    "HISTORY_PROPERTIES",
    "HOOKS",
    "HTTP_METHODS",
    "MEASURES",
    "MODELS",
    "OUTCOME_WORDS",
    "ROUTES",
    "SEVERITIES",
    "SIGNALS",
    "UNITS",
    "WINDOWS",
    "Backend",
    "FaultDefinition",
    "FunctionDefinition",
    "HistoryProperty",
    "MeasureDefinition",
    "TypeName",
    "Unit",
]
