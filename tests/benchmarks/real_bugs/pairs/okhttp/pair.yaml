report: https://github.com/lysine-dev/okhttp/issues/3146
bug: An HTTP/2 connection that died silently stays in the pool.
kind: application
registry: maven
buggy: ["com.squareup.okhttp3:okhttp:3.14.4"]
fixed: ["com.squareup.okhttp3:okhttp:3.14.9"]
shown_by: script
group: set-aside
first_attempt: Shown.
