<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="6" failures="1" errors="0" time="0.290">
  <testsuite errors="0" failures="1" name="Defaults, cells, mocks and accounts" skipped="0" tests="6" time="0.290" package="recovery/stores" file="plans/recovery/stores.plan">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.line" value="stores.plan:57" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.seed" value="5" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.backend" value="sim" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.owner" value="" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.severity" value="medium" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.covers" value="" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.power" value="" />
      <property name="test_a_cell_keeps_its_text-3.10-TRUE.added" value="3 ready probes, 48 status probes" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.line" value="stores.plan:57" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.seed" value="5" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.backend" value="sim" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.owner" value="" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.severity" value="medium" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.covers" value="" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.power" value="" />
      <property name="test_a_cell_keeps_its_text-3.9-FALSE.added" value="3 ready probes, 48 status probes" />
      <property name="test_simultaneous_writes_use_a_default.line" value="stores.plan:65" />
      <property name="test_simultaneous_writes_use_a_default.seed" value="5" />
      <property name="test_simultaneous_writes_use_a_default.backend" value="sim" />
      <property name="test_simultaneous_writes_use_a_default.owner" value="" />
      <property name="test_simultaneous_writes_use_a_default.severity" value="medium" />
      <property name="test_simultaneous_writes_use_a_default.covers" value="" />
      <property name="test_simultaneous_writes_use_a_default.power" value="" />
      <property name="test_simultaneous_writes_use_a_default.added" value="3 ready probes, 51 status probes" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.line" value="stores.plan:74" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.seed" value="5" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.backend" value="sim" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.owner" value="" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.severity" value="medium" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.covers" value="" />
      <property name="test_a_replaced_mock_crashes_and_starts_again.power" value="" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.line" value="stores.plan:84" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.seed" value="5" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.backend" value="sim" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.owner" value="" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.severity" value="medium" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.covers" value="" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.power" value="stores.plan:91 11 of 11, stores.plan:92 3 of 3" />
      <property name="test_a_restart_and_lost_answers_lose_nothing.added" value="5 final reads, 1 probe write, 1 probe read, 4 side probes, 4 resent requests, 4 ready probes, 303 status probes" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.line" value="stores.plan:95" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.seed" value="5" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.backend" value="sim" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.owner" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.severity" value="medium" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.covers" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.power" value="" />
      <property name="test_a_leader_that_is_cut_off_reads_its_own_state.added" value="13 final reads, 175 side probes, 176 resent requests, 4 ready probes, 552 status probes" />
    </properties>
    <testcase name="a cell keeps its text (test_a_cell_keeps_its_text-3.10-TRUE)" time="0.056" classname="recovery.stores">
      <system-out>line: stores.plan:57
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 48 status probes
replay: planc run 'plans/recovery/stores.plan::test_a_cell_keeps_its_text[3.10-TRUE]' --on sim --seed 5 --simulator 12</system-out>
    </testcase>
    <testcase name="a cell keeps its text (test_a_cell_keeps_its_text-3.9-FALSE)" time="0.018" classname="recovery.stores">
      <system-out>line: stores.plan:57
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 48 status probes
replay: planc run 'plans/recovery/stores.plan::test_a_cell_keeps_its_text[3.9-FALSE]' --on sim --seed 5 --simulator 12</system-out>
    </testcase>
    <testcase name="simultaneous writes use a default" time="0.019" classname="recovery.stores">
      <system-out>line: stores.plan:65
seed: 5
backend: sim
severity: medium
added: 3 ready probes, 51 status probes
replay: planc run plans/recovery/stores.plan::test_simultaneous_writes_use_a_default --on sim --seed 5 --simulator 12</system-out>
    </testcase>
    <testcase name="a replaced mock crashes and starts again" time="0.017" classname="recovery.stores">
      <system-out>line: stores.plan:74
seed: 5
backend: sim
severity: medium
replay: planc run plans/recovery/stores.plan::test_a_replaced_mock_crashes_and_starts_again --on sim --seed 5 --simulator 12</system-out>
    </testcase>
    <testcase name="a restart and lost answers lose nothing" time="0.061" classname="recovery.stores">
      <system-out>line: stores.plan:84
seed: 5
backend: sim
severity: medium
power: stores.plan:91 11 of 11, stores.plan:92 3 of 3
added: 5 final reads, 1 probe write, 1 probe read, 4 side probes, 4 resent requests, 4 ready probes, 303 status probes
replay: planc run plans/recovery/stores.plan::test_a_restart_and_lost_answers_lose_nothing --on sim --seed 5 --simulator 12</system-out>
    </testcase>
    <testcase name="a leader that is cut off reads its own state" time="0.119" classname="recovery.stores">
      <failure type="failed" message="stores.plan:103: expect history is linearizable: client 3 read everywhere-0 = 6 although client 5 had already read the newer everywhere-0 = 7, which completed 98.4 ms before this read began; fault: partition n1 | n2, n3 from 1.654 to 5.654 s">stores.plan:95  scenario 'a leader that is cut off reads its own state'
stores.plan:103  expect history is linearizable
    measured: client 3 read everywhere-0 = 6 although client 5 had already read the newer everywhere-0 = 7, which completed 98.4 ms before this read began
    wanted:   each operation takes effect atomically between its call and its response
    request:  client 1 wrote everywhere-0 = 7  (to n1)
              POST /write/everywhere-0 {"value": "7"}
    response: outcome unknown (timeout)  (at 1.950 s, after 300 ms)
    last ok:  client 3 read everywhere-0 = 6 from 2.554 to 2.555 s on n1
    fault:    partition n1 | n2, n3 from 1.654 to 5.654 s, during the request; n1 was the leader
    found:    client 3 read everywhere-0 = 6 from 2.654 to 2.655 s on n1, the first wrong answer
    finally:  stale on n1, while n2 has it or a later change
              n1 returns 6; n2 returns 75; n3 gave no answer of its own

replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_reads_its_own_state --on sim --seed 5 --simulator 12</failure>
      <system-out>line: stores.plan:95
seed: 5
backend: sim
severity: medium
added: 13 final reads, 175 side probes, 176 resent requests, 4 ready probes, 552 status probes
replay: planc run plans/recovery/stores.plan::test_a_leader_that_is_cut_off_reads_its_own_state --on sim --seed 5 --simulator 12</system-out>
    </testcase>
  </testsuite>
</testsuites>
