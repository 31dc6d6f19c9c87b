"""The optional parts of the compiler and the commands.

The core imports none of them. It reaches them through `planc_host.optional_parts`.
"""
