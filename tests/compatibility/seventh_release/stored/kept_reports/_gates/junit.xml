<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="0" errors="0" time="0.000">
  <testsuite errors="0" failures="0" name="gates" skipped="0" tests="1" time="0.000">
    <testcase name="success rate" classname="gates" file="planc.yaml">
      <system-out>100 %, 1 of 1 (95 % interval 20.7 % to 100 %); wanted at least 100 %</system-out>
    </testcase>
  </testsuite>
</testsuites>
