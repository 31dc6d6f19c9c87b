"""The account of a violation of the data, which explains a verdict and never decides one.

It has an acknowledged write, the last right answer about it, the first wrong one, and what each
replica finally holds. The engine adds the faults between the two answers, and
`results.account_rows` renders it all.
"""
