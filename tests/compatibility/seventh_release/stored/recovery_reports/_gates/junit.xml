<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="1" errors="0" time="0.000">
  <testsuite errors="0" failures="1" name="gates" skipped="0" tests="1" time="0.000">
    <testcase name="success rate" classname="gates" file="planc.yaml">
      <failure type="failed" message="55.6 %, 5 of 9 (95 % interval 26.7 % to 81.1 %); 4 scenarios certainly miss it; wanted at least 100 %">55.6 %, 5 of 9 (95 % interval 26.7 % to 81.1 %); 4 scenarios certainly miss it; wanted at least 100 %
stores.plan:150  one of two clusters errs for good: 0 of 1 passed
stores.plan:156  one of two clusters forgets: 0 of 1 passed
stores.plan:164  a tagged store hangs: 0 of 1 passed
stores.plan:172  flows err for good: 0 of 1 passed</failure>
      <system-out>55.6 %, 5 of 9 (95 % interval 26.7 % to 81.1 %); 4 scenarios certainly miss it; wanted at least 100 %</system-out>
    </testcase>
  </testsuite>
</testsuites>
