report: https://github.com/node-fetch/node-fetch/issues/739
bug: Reading a chunked response never ends if its connection closes early.
kind: application
registry: npm
buggy: ["node-fetch@2.6.7"]
fixed: ["node-fetch@2.6.13"]
shown_by: plan
group: added
first_attempt: Shown.
