<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="2" failures="1" errors="0" time="0.939">
  <testsuite errors="0" failures="1" name="The promises of a cluster" skipped="0" tests="2" time="0.939" package="recovery/stores">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_the_majority_serves_without_its_leader.line" value="stores.plan:38" />
      <property name="test_the_majority_serves_without_its_leader.seed" value="5" />
      <property name="test_the_majority_serves_without_its_leader.backend" value="sim" />
      <property name="test_the_majority_serves_without_its_leader.owner" value="" />
      <property name="test_the_majority_serves_without_its_leader.severity" value="medium" />
      <property name="test_the_majority_serves_without_its_leader.covers" value="" />
      <property name="test_the_majority_serves_without_its_leader.power" value="stores.plan:44 5 of 5" />
      <property name="test_the_majority_serves_without_its_leader.added" value="34 final reads, 1 probe write, 1 probe read, 37 side probes, 563 resent requests, 3 ready probes, 1,164 status probes" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.line" value="stores.plan:47" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.seed" value="5" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.backend" value="sim" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.owner" value="" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.severity" value="medium" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.covers" value="" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.power" value="" />
      <property name="test_a_condition_is_true_only_before_the_fault_is_felt.added" value="3 ready probes, 354 status probes" />
    </properties>
    <testcase name="the majority serves without its leader" time="0.796393" classname="recovery.stores" file="plans/recovery/stores.plan" line="38">
      <system-out>line: stores.plan:38
seed: 5
backend: sim
severity: medium
power: stores.plan:44 5 of 5
added: 34 final reads, 1 probe write, 1 probe read, 37 side probes, 563 resent requests, 3 ready probes, 1,164 status probes
replay: planc run plans/recovery/stores.plan::test_the_majority_serves_without_its_leader --on sim --seed 5 --simulator 10</system-out>
    </testcase>
    <testcase name="a condition is true only before the fault is felt" time="0.142718" classname="recovery.stores" file="plans/recovery/stores.plan" line="47">
      <failure type="failed" message="stores.plan:52: eventually within 2s count(leaders(store)) == 1: true at first, but no longer after 1.0 s, and then not true after 2 s">stores.plan:47  scenario 'a condition is true only before the fault is felt'
stores.plan:52  eventually within 2s  count(leaders(store)) == 1
    measured: true at first, but no longer after 1.0 s, and then not true after 2 s
    fault:    partition n1 | n2, n3 from 1.151 to 5.651 s; n1 was the leader
    found:    count(leaders(store)) was 2: n1, n2
              if this state is meant to pass, await it with `wait until`

replay: planc run plans/recovery/stores.plan::test_a_condition_is_true_only_before_the_fault_is_felt --on sim --seed 5 --simulator 10</failure>
      <system-out>line: stores.plan:47
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 354 status probes
replay: planc run plans/recovery/stores.plan::test_a_condition_is_true_only_before_the_fault_is_felt --on sim --seed 5 --simulator 10</system-out>
    </testcase>
  </testsuite>
</testsuites>
