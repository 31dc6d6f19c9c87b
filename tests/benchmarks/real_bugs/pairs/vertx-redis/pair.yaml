report: https://github.com/vert-x3/vertx-redis-client/pull/226
bug: A closed connection stays in the pool.
kind: application
registry: maven
buggy: ["io.vertx:vertx-redis-client:3.9.0"]
fixed: ["io.vertx:vertx-redis-client:3.9.1"]
shown_by: plan
group: added
first_attempt: Not shown. Only one request fails, which `eventually` allowed, so both plans now require the first call to succeed.
