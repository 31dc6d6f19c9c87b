report: https://github.com/jankotek/mapdb/issues/302
bug: After a crash in a commit, the store rejects its own log and does not open.
kind: storage
registry: maven
buggy: ["org.mapdb:mapdb:0.9.10"]
fixed: ["org.mapdb:mapdb:1.0.9"]
shown_by: plan
group: added
first_attempt: Not shown. The application needed an absolute path, and then the plan needed reads before its fault.
