report: https://github.com/redisson/redisson/issues/4294
bug: A subscription that fails during an outage blocks all later ones.
kind: application
registry: maven
buggy: ["org.redisson:redisson:3.17.1"]
fixed: ["org.redisson:redisson:3.17.3"]
shown_by: plan
group: set-aside
first_attempt: Shown.
