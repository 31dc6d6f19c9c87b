report: https://github.com/redis/ioredis/issues/1314
bug: The client stays on a hung primary after the sentinels have replaced it.
kind: application
registry: npm
buggy: ["ioredis@4.26.0"]
fixed: ["ioredis@4.27.6"]
shown_by: plan
group: set-aside
first_attempt: Not shown. Twice, `eventually` was inconclusive on the buggy version, so the plan now waits and calls once.
