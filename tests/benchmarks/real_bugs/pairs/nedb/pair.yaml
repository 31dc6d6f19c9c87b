report: https://github.com/louischatriot/nedb/issues/235
bug: A power cut after a compaction leaves an empty database.
kind: storage
registry: npm
buggy: ["nedb@1.2.1"]
fixed: ["nedb@1.8.0"]
shown_by: script
group: set-aside
first_attempt: Not shown. The plan passed on both versions, and the script then showed the bug at once.
