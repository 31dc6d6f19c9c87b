report: https://github.com/etcd-io/bbolt/issues/152
bug: With NoFreelistSync, a rollback panics and keeps the write lock.
kind: storage
registry: go
buggy: ["go.etcd.io/bbolt@v1.3.2"]
fixed: ["go.etcd.io/bbolt@v1.3.3"]
current: ["go.etcd.io/bbolt@v1.5.1"]
shown_by: plan
group: added
first_attempt: Shown.
