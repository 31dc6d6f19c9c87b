"""Checkers for transaction isolation levels, in the style of Elle.

See Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations" (VLDB
2020). Anomalies are named as in Adya, "Weak Consistency" (1999).
"""
