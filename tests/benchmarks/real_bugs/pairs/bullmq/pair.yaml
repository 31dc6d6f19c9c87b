report: https://github.com/taskforcesh/bullmq/issues/2466
bug: The worker takes no more jobs after Redis was down for some seconds.
kind: application
registry: npm
buggy: ["bullmq@5.7.12"]
fixed: ["bullmq@5.7.15"]
common: ["ioredis@5.4.1"]
current: ["bullmq@6.9.0", "ioredis@6.2.0"]
shown_by: plan
group: added
first_attempt: Shown.
