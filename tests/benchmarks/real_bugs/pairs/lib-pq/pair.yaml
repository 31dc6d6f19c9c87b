report: https://github.com/lib/pq/issues/1298
bug: A reply that is cut short poisons a connection.
kind: application
registry: go
buggy: ["github.com/lib/pq@v1.12.0"]
fixed: ["github.com/lib/pq@v1.12.3"]
current: ["github.com/lib/pq@v1.12.3"]
shown_by: plan
group: original
