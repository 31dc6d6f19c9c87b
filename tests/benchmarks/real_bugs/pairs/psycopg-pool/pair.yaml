report: https://github.com/psycopg/psycopg/issues/509
bug: The pool loses a connection to each waiter that was cancelled.
kind: application
registry: pypi
buggy: ["psycopg-pool==3.1.6"]
fixed: ["psycopg-pool==3.1.7"]
common: ["psycopg[binary]==3.1.9"]
shown_by: plan
group: set-aside
first_attempt: Shown.
