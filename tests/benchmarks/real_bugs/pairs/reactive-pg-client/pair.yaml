report: https://github.com/eclipse-vertx/vertx-sql-client/issues/180
bug: Each refused connection keeps its place in the pool.
kind: application
registry: maven
buggy: ["io.reactiverse:reactive-pg-client:0.10.3"]
fixed: ["io.reactiverse:reactive-pg-client:0.10.5"]
shown_by: plan
group: added
first_attempt: Shown.
