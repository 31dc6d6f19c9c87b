"""The optional parts of the runtime.

The core imports none of them. It reaches them through `planc_host.optional_parts`.
"""
