<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="3" failures="1" errors="0" time="0.671">
  <testsuite errors="0" failures="1" name="The five rules" skipped="0" tests="3" time="0.671" package="recovery/stores" file="plans/recovery/stores.plan">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.line" value="stores.plan:37" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.seed" value="5" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.backend" value="sim" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.owner" value="" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.severity" value="medium" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.covers" value="" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.power" value="" />
      <property name="test_expressions_are_python_s_and_go_wherever_a_value_goes.added" value="3 ready probes, 51 status probes" />
      <property name="test_nodes_and_measures_are_values.line" value="stores.plan:45" />
      <property name="test_nodes_and_measures_are_values.seed" value="5" />
      <property name="test_nodes_and_measures_are_values.backend" value="sim" />
      <property name="test_nodes_and_measures_are_values.owner" value="" />
      <property name="test_nodes_and_measures_are_values.severity" value="medium" />
      <property name="test_nodes_and_measures_are_values.covers" value="" />
      <property name="test_nodes_and_measures_are_values.power" value="" />
      <property name="test_nodes_and_measures_are_values.added" value="6 ready probes, 545 status probes" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.line" value="stores.plan:59" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.seed" value="5" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.backend" value="sim" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.owner" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.severity" value="medium" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.covers" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.power" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.added" value="3 ready probes, 168 status probes" />
    </properties>
    <testcase name="expressions are Python's, and go wherever a value goes" time="0.144" classname="recovery.stores">
      <system-out>line: stores.plan:37
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 51 status probes
replay: planc run plans/recovery/stores.plan::test_expressions_are_python_s_and_go_wherever_a_value_goes --on sim --seed 5 --simulator 13</system-out>
    </testcase>
    <testcase name="nodes and measures are values" time="0.331" classname="recovery.stores">
      <system-out>line: stores.plan:45
seed: 5
backend: sim
severity: medium
added: 6 ready probes, 545 status probes
replay: planc run plans/recovery/stores.plan::test_nodes_and_measures_are_values --on sim --seed 5 --simulator 13</system-out>
    </testcase>
    <testcase name="a leader that is cut off reads its own state" time="0.195" classname="recovery.stores">
      <failure type="failed" message="stores.plan:70: expect call kv.read(&quot;a&quot;) on old has value == 2: call kv.read(a) ended ok; value was 1; fault: partition n1 | n2, n3 from 1.680 to 2.559 s">stores.plan:59  scenario 'a leader that is cut off reads its own state'
stores.plan:70  expect call kv.read("a") on old has value == 2
    measured: call kv.read(a) ended ok; value was 1
    wanted:   call kv.read(a) has value == 2
    request:  GET /read/a  (to n1)
    response: 200 {"value": 1}
    fault:    partition n1 | n2, n3 from 1.680 to 2.559 s; n1 was the leader

replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_reads_its_own_state --on sim --seed 5 --simulator 13</failure>
      <system-out>line: stores.plan:59
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 168 status probes
replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_reads_its_own_state --on sim --seed 5 --simulator 13</system-out>
    </testcase>
  </testsuite>
</testsuites>
