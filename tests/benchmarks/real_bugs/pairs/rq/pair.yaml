report: https://github.com/rq/rq/issues/998
bug: The worker exits when it loses its connection to Redis.
kind: application
registry: pypi
buggy: ["rq==1.7.0"]
fixed: ["rq==1.8.0"]
common: ["redis==3.5.3", "click==7.1.2"]
current: ["rq==3.1.0", "redis==8.2.1"]
shown_by: plan
group: added
first_attempt: Shown.
