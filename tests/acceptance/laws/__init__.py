"""The laws of verdicts, tested on generated pairs of scenarios.

Each pair differs in one way, and a law says how its two verdicts may differ. Nothing here knows
planc's rules, excuses or messages, so a rule that hides a bug cannot hide it from these tests too.
"""
