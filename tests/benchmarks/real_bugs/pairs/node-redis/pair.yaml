report: https://github.com/redis/node-redis/issues/1764
bug: A subscriber gets no messages after it reconnects.
kind: application
registry: npm
buggy: ["redis@4.0.0", "@node-redis/client@1.0.0"]
fixed: ["redis@4.0.1", "@node-redis/client@1.0.1"]
shown_by: plan
group: set-aside
first_attempt: Shown.
