<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="2" failures="1" errors="0" time="0.865">
  <testsuite errors="0" failures="1" name="Both sides of a partition" skipped="0" tests="2" time="0.865" package="recovery/stores">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_a_leader_is_cut_off_and_paused.line" value="stores.plan:33" />
      <property name="test_a_leader_is_cut_off_and_paused.seed" value="5" />
      <property name="test_a_leader_is_cut_off_and_paused.backend" value="sim" />
      <property name="test_a_leader_is_cut_off_and_paused.owner" value="" />
      <property name="test_a_leader_is_cut_off_and_paused.severity" value="medium" />
      <property name="test_a_leader_is_cut_off_and_paused.covers" value="" />
      <property name="test_a_leader_is_cut_off_and_paused.power" value="stores.plan:39 37 of 37" />
      <property name="test_a_leader_is_cut_off_and_paused.added" value="35 side probes, 3 resent requests, 3 ready probes, 310 status probes" />
      <property name="test_an_old_leader_serves_stale_reads.line" value="stores.plan:42" />
      <property name="test_an_old_leader_serves_stale_reads.seed" value="5" />
      <property name="test_an_old_leader_serves_stale_reads.backend" value="sim" />
      <property name="test_an_old_leader_serves_stale_reads.owner" value="" />
      <property name="test_an_old_leader_serves_stale_reads.severity" value="medium" />
      <property name="test_an_old_leader_serves_stale_reads.covers" value="" />
      <property name="test_an_old_leader_serves_stale_reads.power" value="" />
      <property name="test_an_old_leader_serves_stale_reads.added" value="41 side probes, 3 resent requests, 3 ready probes, 221 status probes" />
    </properties>
    <testcase name="a leader is cut off and paused" time="0.534895" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:33
seed: 5
backend: sim
severity: medium
power: stores.plan:39 37 of 37
added: 35 side probes, 3 resent requests, 3 ready probes, 310 status probes
replay: planc run plans/recovery/stores.plan::test_a_leader_is_cut_off_and_paused --on sim --seed 5 --simulator 9</system-out>
    </testcase>
    <testcase name="an old leader serves stale reads" time="0.330391" classname="recovery.stores" file="plans/recovery/stores.plan">
      <failure type="failed" message="stores.plan:51: expect history is linearizable: client 3 read traffic-0 = 3 although client 7 had written traffic-0 = 9, acknowledged 776 ms before the read began">stores.plan:42  scenario 'an old leader serves stale reads'
stores.plan:51  expect history is linearizable
    measured: client 3 read traffic-0 = 3 although client 7 had written traffic-0 = 9, acknowledged 776 ms before the read began
    wanted:   each operation takes effect atomically between its call and its response
    request:  client 7 wrote traffic-0 = 9  (to n2)
              POST /write/traffic-0 {"value": "9"}
    response: acknowledged  (at 2.175 s, after 24 ms)
    fault:    partition n1 | n2, n3 from 1.151 to 3.151 s, during the request; n1 was the leader
    found:    client 3 read traffic-0 = 3 on n1 at 2.951 s

replay: planc run plans/recovery/stores.plan::test_an_old_leader_serves_stale_reads --on sim --seed 5 --simulator 9</failure>
      <system-out>line: stores.plan:42
seed: 5
backend: sim
severity: medium
added: 41 side probes, 3 resent requests, 3 ready probes, 221 status probes
replay: planc run plans/recovery/stores.plan::test_an_old_leader_serves_stale_reads --on sim --seed 5 --simulator 9</system-out>
    </testcase>
  </testsuite>
</testsuites>
