report: https://github.com/go-sql-driver/mysql/issues/295
bug: A statement runs again if its reply is lost.
kind: application
registry: go
buggy: ["github.com/go-sql-driver/mysql@v1.3.0"]
fixed: ["github.com/go-sql-driver/mysql@v1.4.0"]
current: ["github.com/go-sql-driver/mysql@v1.11.0"]
shown_by: plan
group: added
first_attempt: Shown.
