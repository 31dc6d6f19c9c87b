report: https://github.com/redis/redis-py/issues/2624
bug: After a cancelled command, callers get each other's replies.
kind: application
registry: pypi
buggy: ["redis==4.5.1"]
fixed: ["redis==4.5.5"]
common: ["async-timeout==4.0.3"]
current: ["redis==8.2.1"]
shown_by: plan
group: added
first_attempt: Shown.
