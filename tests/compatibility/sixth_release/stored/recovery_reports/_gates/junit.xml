<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="1" errors="0" time="0.000">
  <testsuite errors="0" failures="1" name="gates" skipped="0" tests="1" time="0.000">
    <testcase name="success rate" classname="gates" file="planc.yaml">
      <failure type="failed" message="50 %, 4 of 8 (95 % interval 21.5 % to 78.5 %); 4 scenarios certainly miss it; wanted at least 100 %">50 %, 4 of 8 (95 % interval 21.5 % to 78.5 %); 4 scenarios certainly miss it; wanted at least 100 %
stores.plan:150  one of two clusters errs for good: 0 of 1 passed
stores.plan:156  one of two clusters forgets: 0 of 1 passed
stores.plan:164  a tagged store hangs: 0 of 1 passed
stores.plan:172  flows err for good: 0 of 1 passed</failure>
      <system-out>50 %, 4 of 8 (95 % interval 21.5 % to 78.5 %); 4 scenarios certainly miss it; wanted at least 100 %</system-out>
    </testcase>
  </testsuite>
</testsuites>
