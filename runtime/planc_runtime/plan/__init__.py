"""Run-time representation of a test plan: its declarations, actions and expressions, and expression
evaluation.

The values are immutable. Nothing in this package runs, waits or opens anything.

A generated module builds these values through `planc_runtime.api`, and the engine reads them. The
package must stay cheap to import, because pytest imports hundreds of generated modules during
collection.
"""
