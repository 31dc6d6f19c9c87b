<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="0" errors="0" time="0.461">
  <testsuite errors="0" failures="0" name="A short run of the register" skipped="0" tests="1" time="0.461" package="starter/small">
    <properties>
      <property name="plan" value="plans/starter/small.plan" />
      <property name="owner" value="you" />
      <property name="covers" value="" />
      <property name="seed" value="0" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_a_restart_loses_no_write.line" value="small.plan:19" />
      <property name="test_a_restart_loses_no_write.seed" value="0" />
      <property name="test_a_restart_loses_no_write.backend" value="sim" />
      <property name="test_a_restart_loses_no_write.owner" value="you" />
      <property name="test_a_restart_loses_no_write.severity" value="medium" />
      <property name="test_a_restart_loses_no_write.covers" value="" />
      <property name="test_a_restart_loses_no_write.power" value="small.plan:24 37 of 37" />
      <property name="test_a_restart_loses_no_write.added" value="1 final read, 1 ready probe" />
    </properties>
    <testcase name="a restart loses no write" time="0.461365" classname="starter.small" file="plans/starter/small.plan">
      <system-out>line: small.plan:19
seed: 0
backend: sim
owner: you
severity: medium
power: small.plan:24 37 of 37
added: 1 final read, 1 ready probe
replay: planc run plans/starter/small.plan::test_a_restart_loses_no_write --on sim --seed 0 --simulator 8</system-out>
    </testcase>
  </testsuite>
</testsuites>
