"""The functions with which the bundled incidents make a fault hit a write."""

from planc.vocabulary.functions.definition import FunctionDefinition

DEFINITIONS = (
    FunctionDefinition(
        "aimed_writes()",
        (),
        "list",
        "Returns the names of the writes that the running load sends.",
        """
        run traffic {
          at 1s {
            expect write_acknowledged(first(aimed_writes()))
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "writes_held()",
        (),
        "bool",
        "Holds the load's writes back, and returns whether each of them is waiting.",
        """
        run traffic {
          at 1s {
            wait until writes_held() within 1s
            wait until writes_sent() within 1s
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "writes_sent()",
        (),
        "bool",
        "Sends the writes that are held back, and returns whether they have left.",
        """
        run traffic {
          at 1s {
            wait until writes_held() within 1s
            wait until writes_sent() within 1s
            restart leader(store)
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "writes_answered()",
        (),
        "bool",
        "Returns whether all writes that were held back have been answered.",
        """
        run traffic {
          at 1s {
            wait until writes_held() within 1s
            wait until writes_sent() within 1s
            wait until writes_answered() within 1s
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "write_held(W)",
        ("text",),
        "bool",
        "Holds the one write W back, and returns whether it is waiting.",
        """
        run traffic {
          at 1s {
            let name = first(aimed_writes())
            expect write_held(name) and write_acknowledged(name)
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "write_acknowledged(W)",
        ("text",),
        "bool",
        "Sends the write W, and returns whether it was acknowledged.",
        """
        run traffic {
          at 1s {
            for name in aimed_writes() {
              expect write_acknowledged(name)
            }
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
)
