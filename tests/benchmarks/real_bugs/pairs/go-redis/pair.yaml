report: https://github.com/redis/go-redis/issues/790
bug: The client stays on the old primary after its name has moved.
kind: application
registry: go
buggy: ["github.com/go-redis/redis@v6.12.0+incompatible"]
fixed: ["github.com/go-redis/redis@v6.15.9+incompatible"]
shown_by: plan
group: original
