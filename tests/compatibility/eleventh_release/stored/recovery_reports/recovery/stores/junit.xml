<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="7" failures="1" errors="0" time="0.571">
  <testsuite errors="0" failures="1" name="Variables, parts, rows and mocks" skipped="0" tests="7" time="0.571" package="recovery/stores" file="plans/recovery/stores.plan">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.line" value="stores.plan:38" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.seed" value="5" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.backend" value="sim" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.owner" value="" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.severity" value="medium" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.covers" value="" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.power" value="" />
      <property name="test_a_row_has_a_total-cup-large-3-4.25-503254ba.added" value="3 ready probes, 48 status probes" />
      <property name="test_a_row_has_a_total-pen-2-1.5.line" value="stores.plan:38" />
      <property name="test_a_row_has_a_total-pen-2-1.5.seed" value="5" />
      <property name="test_a_row_has_a_total-pen-2-1.5.backend" value="sim" />
      <property name="test_a_row_has_a_total-pen-2-1.5.owner" value="" />
      <property name="test_a_row_has_a_total-pen-2-1.5.severity" value="medium" />
      <property name="test_a_row_has_a_total-pen-2-1.5.covers" value="" />
      <property name="test_a_row_has_a_total-pen-2-1.5.power" value="" />
      <property name="test_a_row_has_a_total-pen-2-1.5.added" value="3 ready probes, 48 status probes" />
      <property name="test_a_mock_forwards_after_two_errors.line" value="stores.plan:49" />
      <property name="test_a_mock_forwards_after_two_errors.seed" value="5" />
      <property name="test_a_mock_forwards_after_two_errors.backend" value="sim" />
      <property name="test_a_mock_forwards_after_two_errors.owner" value="" />
      <property name="test_a_mock_forwards_after_two_errors.severity" value="medium" />
      <property name="test_a_mock_forwards_after_two_errors.covers" value="" />
      <property name="test_a_mock_forwards_after_two_errors.power" value="" />
      <property name="test_a_mock_forwards_after_two_errors.added" value="3 ready probes, 6 status probes" />
      <property name="test_parts_follow_a_restart_and_lost_answers.line" value="stores.plan:58" />
      <property name="test_parts_follow_a_restart_and_lost_answers.seed" value="5" />
      <property name="test_parts_follow_a_restart_and_lost_answers.backend" value="sim" />
      <property name="test_parts_follow_a_restart_and_lost_answers.owner" value="" />
      <property name="test_parts_follow_a_restart_and_lost_answers.severity" value="medium" />
      <property name="test_parts_follow_a_restart_and_lost_answers.covers" value="" />
      <property name="test_parts_follow_a_restart_and_lost_answers.power" value="stores.plan:69 13 of 13, stores.plan:70 5 of 5" />
      <property name="test_parts_follow_a_restart_and_lost_answers.added" value="16 final reads, 2 probe writes, 2 probe reads, 4 side probes, 4 resent requests, 10 ready probes, 873 status probes" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.line" value="stores.plan:77" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.seed" value="5" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.backend" value="sim" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.owner" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.severity" value="medium" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.covers" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.power" value="" />
      <property name="test_a_leader_that_is_cut_off_does_not_step_down.added" value="3 ready probes, 234 status probes" />
    </properties>
    <testcase name="a row has a total (test_a_row_has_a_total-cup-large-3-4.25-503254ba)" time="0.028023" classname="recovery.stores">
      <system-out>line: stores.plan:38
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 48 status probes
replay: planc run 'plans/recovery/stores.plan::test_a_row_has_a_total[cup, large-3-4.25]' --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="a row has a total (test_a_row_has_a_total-pen-2-1.5)" time="0.125522" classname="recovery.stores">
      <system-out>line: stores.plan:38
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 48 status probes
replay: planc run 'plans/recovery/stores.plan::test_a_row_has_a_total[pen-2-1.5]' --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="a mock forwards after two errors" time="0.033902" classname="recovery.stores">
      <system-out>line: stores.plan:49
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 6 status probes
replay: planc run plans/recovery/stores.plan::test_a_mock_forwards_after_two_errors --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="parts follow a restart and lost answers" time="0.281131" classname="recovery.stores">
      <system-out>line: stores.plan:58
seed: 5
backend: sim
severity: medium
power: stores.plan:69 13 of 13, stores.plan:70 5 of 5
added: 16 final reads, 2 probe writes, 2 probe reads, 4 side probes, 4 resent requests, 10 ready probes, 873 status probes
replay: planc run plans/recovery/stores.plan::test_parts_follow_a_restart_and_lost_answers --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="parts follow a restart and lost answers / a follower restarts" classname="recovery.stores">
      <system-out>line: stores.plan:60
seed: 5
backend: sim
severity: medium
added: 16 final reads, 2 probe writes, 2 probe reads, 4 side probes, 4 resent requests, 10 ready probes, 873 status probes
replay: planc run plans/recovery/stores.plan::test_parts_follow_a_restart_and_lost_answers --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="parts follow a restart and lost answers / the answers of the leader are lost" classname="recovery.stores">
      <system-out>line: stores.plan:65
seed: 5
backend: sim
severity: medium
power: stores.plan:69 13 of 13, stores.plan:70 5 of 5
added: 16 final reads, 2 probe writes, 2 probe reads, 4 side probes, 4 resent requests, 10 ready probes, 873 status probes
replay: planc run plans/recovery/stores.plan::test_parts_follow_a_restart_and_lost_answers --on sim --seed 5 --simulator 11</system-out>
    </testcase>
    <testcase name="a leader that is cut off does not step down" time="0.102599" classname="recovery.stores">
      <failure type="failed" message="stores.plan:80: always count(leaders(store)) &lt;= 1: it did not hold at 2.056 s">stores.plan:77  scenario 'a leader that is cut off does not step down'
stores.plan:80  always    count(leaders(store)) &lt;= 1
    measured: it did not hold at 2.056 s
    fault:    partition n1 | n2, n3 from 1.156 to 2.656 s; n1 was the leader
    found:    count(leaders(store)) was 2: n1, n2

replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_does_not_step_down --on sim --seed 5 --simulator 11</failure>
      <system-out>line: stores.plan:77
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 234 status probes
replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_does_not_step_down --on sim --seed 5 --simulator 11</system-out>
    </testcase>
  </testsuite>
</testsuites>
