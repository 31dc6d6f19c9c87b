report: https://github.com/celery/celery/issues/8091
bug: The worker stops consuming after the broker restarts.
kind: application
registry: pypi
buggy: ["celery==5.3.6", "kombu==5.3.5"]
fixed: ["celery==5.5.3", "kombu==5.5.4"]
common: ["redis==5.0.8"]
current: ["celery==5.7.0", "kombu==5.7.0", "redis==8.2.1", "packaging==26.4"]
shown_by: plan
group: original
