report: https://github.com/techfort/LokiJS/issues/429
bug: A crash during a save leaves an empty database.
kind: storage
registry: npm
buggy: ["lokijs@1.4.1"]
fixed: ["lokijs@1.4.3"]
shown_by: plan
group: set-aside
first_attempt: Shown.
