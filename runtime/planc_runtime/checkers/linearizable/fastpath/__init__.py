"""Single-pass algorithms that quickly prove common histories linearizable, before the general
checker runs.
"""
