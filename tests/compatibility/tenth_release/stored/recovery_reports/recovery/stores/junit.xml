<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="3" failures="1" errors="0" time="0.418">
  <testsuite errors="0" failures="1" name="Names, polls and steps" skipped="0" tests="3" time="0.418" package="recovery/stores">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_lines_read_the_status_around_a_load.line" value="stores.plan:43" />
      <property name="test_lines_read_the_status_around_a_load.seed" value="5" />
      <property name="test_lines_read_the_status_around_a_load.backend" value="sim" />
      <property name="test_lines_read_the_status_around_a_load.owner" value="" />
      <property name="test_lines_read_the_status_around_a_load.severity" value="medium" />
      <property name="test_lines_read_the_status_around_a_load.covers" value="" />
      <property name="test_lines_read_the_status_around_a_load.power" value="stores.plan:58 5 of 5" />
      <property name="test_lines_read_the_status_around_a_load.added" value="6 final reads, 1 probe write, 1 probe read, 3 ready probes, 254 status probes" />
      <property name="test_steps_take_nodes_as_arguments.line" value="stores.plan:61" />
      <property name="test_steps_take_nodes_as_arguments.seed" value="5" />
      <property name="test_steps_take_nodes_as_arguments.backend" value="sim" />
      <property name="test_steps_take_nodes_as_arguments.owner" value="" />
      <property name="test_steps_take_nodes_as_arguments.severity" value="medium" />
      <property name="test_steps_take_nodes_as_arguments.covers" value="" />
      <property name="test_steps_take_nodes_as_arguments.power" value="stores.plan:70 20 of 20" />
      <property name="test_steps_take_nodes_as_arguments.added" value="15 side probes, 3 ready probes, 342 status probes" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.line" value="stores.plan:73" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.seed" value="5" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.backend" value="sim" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.owner" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.severity" value="medium" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.covers" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.power" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.added" value="3 ready probes, 225 status probes" />
    </properties>
    <testcase name="lines read the status around a load" time="0.193494" classname="recovery.stores" file="plans/recovery/stores.plan" line="43">
      <system-out>line: stores.plan:43
seed: 5
backend: sim
severity: medium
power: stores.plan:58 5 of 5
added: 6 final reads, 1 probe write, 1 probe read, 3 ready probes, 254 status probes
replay: planc run plans/recovery/stores.plan::test_lines_read_the_status_around_a_load --on sim --seed 5 --simulator 10</system-out>
    </testcase>
    <testcase name="steps take nodes as arguments" time="0.125808" classname="recovery.stores" file="plans/recovery/stores.plan" line="61">
      <system-out>line: stores.plan:61
seed: 5
backend: sim
severity: medium
power: stores.plan:70 20 of 20
added: 15 side probes, 3 ready probes, 342 status probes
replay: planc run plans/recovery/stores.plan::test_steps_take_nodes_as_arguments --on sim --seed 5 --simulator 10</system-out>
    </testcase>
    <testcase name="a leader that is cut off does not step down" time="0.098348" classname="recovery.stores" file="plans/recovery/stores.plan" line="73">
      <failure type="failed" message="stores.plan:76: always count(leaders(store)) &lt;= 1: it did not hold at 2.051 s">stores.plan:73  scenario 'a leader that is cut off does not step down'
stores.plan:76  always    count(leaders(store)) &lt;= 1
    measured: it did not hold at 2.051 s
    fault:    partition n1 | n2, n3 from 1.151 to 2.651 s; n1 was the leader
    found:    count(leaders(store)) was 2: n1, n2

replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_does_not_step_down --on sim --seed 5 --simulator 10</failure>
      <system-out>line: stores.plan:73
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 225 status probes
replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_does_not_step_down --on sim --seed 5 --simulator 10</system-out>
    </testcase>
  </testsuite>
</testsuites>
