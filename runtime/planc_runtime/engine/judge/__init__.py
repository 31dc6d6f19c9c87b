"""The judge: pure functions from a claim and the record to a result. See `dispatch.py`."""
