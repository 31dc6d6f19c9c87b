<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="0" errors="0" time="0.463">
  <testsuite errors="0" failures="0" name="A short run of the register" skipped="0" tests="1" time="0.463" package="starter/small">
    <properties>
      <property name="plan" value="plans/starter/small.plan" />
      <property name="owner" value="you" />
      <property name="covers" value="" />
      <property name="seed" value="2" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_a_restart_loses_no_write.line" value="small.plan:19" />
      <property name="test_a_restart_loses_no_write.seed" value="2" />
      <property name="test_a_restart_loses_no_write.backend" value="sim" />
      <property name="test_a_restart_loses_no_write.owner" value="you" />
      <property name="test_a_restart_loses_no_write.severity" value="medium" />
      <property name="test_a_restart_loses_no_write.covers" value="" />
      <property name="test_a_restart_loses_no_write.power" value="small.plan:24 35 of 35" />
    </properties>
    <testcase name="a restart loses no write" time="0.462971" classname="starter.small">
      <system-out>line: small.plan:19
seed: 2
backend: sim
owner: you
severity: medium
power: small.plan:24 35 of 35
replay: planc run plans/starter/small.plan::test_a_restart_loses_no_write --on sim --seed 2 --simulator 2</system-out>
    </testcase>
  </testsuite>
</testsuites>
