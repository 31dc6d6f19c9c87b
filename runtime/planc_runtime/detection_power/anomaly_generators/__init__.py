"""Generators that inject consistency anomalies into copies of a history, to test a checker's
sensitivity.
"""
