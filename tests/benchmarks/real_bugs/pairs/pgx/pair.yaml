report: https://github.com/jackc/pgx/issues/948
bug: A connection that the server has ended blocks its place in the pool for 15 s.
kind: application
registry: go
buggy: ["github.com/jackc/pgconn@v1.8.0"]
fixed: ["github.com/jackc/pgconn@v1.8.1"]
common: ["github.com/jackc/pgx/v4@v4.10.1"]
shown_by: plan
group: added
first_attempt: Shown.
