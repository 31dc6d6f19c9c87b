report: https://github.com/AlCalzone/jsonl-db/issues/109
bug: A crash during a compaction loses everything.
kind: storage
registry: npm
buggy: ["@alcalzone/jsonl-db@1.2.5"]
fixed: ["@alcalzone/jsonl-db@1.3.0"]
current: ["@alcalzone/jsonl-db@4.0.4"]
shown_by: plan
group: original
