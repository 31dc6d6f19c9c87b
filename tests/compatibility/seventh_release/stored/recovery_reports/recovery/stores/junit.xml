<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="10" failures="4" errors="0" time="1.999">
  <testsuite errors="0" failures="4" name="Stores work again after faults" skipped="1" tests="10" time="1.999" package="recovery/stores">
    <properties>
      <property name="plan" value="plans/recovery/stores.plan" />
      <property name="owner" value="you" />
      <property name="covers" value="" />
      <property name="seed" value="5" />
      <property name="backend" value="sim" />
      <property name="severity" value="medium" />
      <property name="test_two_clusters_survive_their_faults.line" value="stores.plan:117" />
      <property name="test_two_clusters_survive_their_faults.seed" value="5" />
      <property name="test_two_clusters_survive_their_faults.backend" value="sim" />
      <property name="test_two_clusters_survive_their_faults.owner" value="you" />
      <property name="test_two_clusters_survive_their_faults.severity" value="medium" />
      <property name="test_two_clusters_survive_their_faults.covers" value="" />
      <property name="test_two_clusters_survive_their_faults.power" value="" />
      <property name="test_two_clusters_survive_their_faults.added" value="4 ready probes" />
      <property name="test_a_tagged_store_serves_again.line" value="stores.plan:126" />
      <property name="test_a_tagged_store_serves_again.seed" value="5" />
      <property name="test_a_tagged_store_serves_again.backend" value="sim" />
      <property name="test_a_tagged_store_serves_again.owner" value="you" />
      <property name="test_a_tagged_store_serves_again.severity" value="medium" />
      <property name="test_a_tagged_store_serves_again.covers" value="" />
      <property name="test_a_tagged_store_serves_again.power" value="" />
      <property name="test_a_tagged_store_serves_again.added" value="1 ready probe" />
      <property name="test_flows_survive_a_restart.line" value="stores.plan:134" />
      <property name="test_flows_survive_a_restart.seed" value="5" />
      <property name="test_flows_survive_a_restart.backend" value="sim" />
      <property name="test_flows_survive_a_restart.owner" value="you" />
      <property name="test_flows_survive_a_restart.severity" value="medium" />
      <property name="test_flows_survive_a_restart.covers" value="" />
      <property name="test_flows_survive_a_restart.power" value="" />
      <property name="test_flows_survive_a_restart.added" value="1 ready probe" />
      <property name="test_an_outage_is_expected.line" value="stores.plan:142" />
      <property name="test_an_outage_is_expected.seed" value="5" />
      <property name="test_an_outage_is_expected.backend" value="sim" />
      <property name="test_an_outage_is_expected.owner" value="you" />
      <property name="test_an_outage_is_expected.severity" value="medium" />
      <property name="test_an_outage_is_expected.covers" value="" />
      <property name="test_an_outage_is_expected.power" value="" />
      <property name="test_an_outage_is_expected.added" value="84 recovery probes, 2 ready probes" />
      <property name="test_one_of_two_clusters_errs_for_good.line" value="stores.plan:150" />
      <property name="test_one_of_two_clusters_errs_for_good.seed" value="5" />
      <property name="test_one_of_two_clusters_errs_for_good.backend" value="sim" />
      <property name="test_one_of_two_clusters_errs_for_good.owner" value="you" />
      <property name="test_one_of_two_clusters_errs_for_good.severity" value="medium" />
      <property name="test_one_of_two_clusters_errs_for_good.covers" value="" />
      <property name="test_one_of_two_clusters_errs_for_good.power" value="" />
      <property name="test_one_of_two_clusters_errs_for_good.added" value="84 recovery probes, 2 ready probes" />
      <property name="test_one_of_two_clusters_forgets.line" value="stores.plan:156" />
      <property name="test_one_of_two_clusters_forgets.seed" value="5" />
      <property name="test_one_of_two_clusters_forgets.backend" value="sim" />
      <property name="test_one_of_two_clusters_forgets.owner" value="you" />
      <property name="test_one_of_two_clusters_forgets.severity" value="medium" />
      <property name="test_one_of_two_clusters_forgets.covers" value="" />
      <property name="test_one_of_two_clusters_forgets.power" value="" />
      <property name="test_one_of_two_clusters_forgets.added" value="2 ready probes" />
      <property name="test_a_tagged_store_hangs.line" value="stores.plan:164" />
      <property name="test_a_tagged_store_hangs.seed" value="5" />
      <property name="test_a_tagged_store_hangs.backend" value="sim" />
      <property name="test_a_tagged_store_hangs.owner" value="you" />
      <property name="test_a_tagged_store_hangs.severity" value="medium" />
      <property name="test_a_tagged_store_hangs.covers" value="" />
      <property name="test_a_tagged_store_hangs.power" value="" />
      <property name="test_a_tagged_store_hangs.added" value="24 recovery probes, 2 ready probes" />
      <property name="test_flows_err_for_good.line" value="stores.plan:172" />
      <property name="test_flows_err_for_good.seed" value="5" />
      <property name="test_flows_err_for_good.backend" value="sim" />
      <property name="test_flows_err_for_good.owner" value="you" />
      <property name="test_flows_err_for_good.severity" value="medium" />
      <property name="test_flows_err_for_good.covers" value="" />
      <property name="test_flows_err_for_good.power" value="" />
      <property name="test_flows_err_for_good.added" value="21 recovery probes, 1 ready probe" />
      <property name="test_a_run_lasts_as_long_as_its_loop.line" value="stores.plan:188" />
      <property name="test_a_run_lasts_as_long_as_its_loop.seed" value="5" />
      <property name="test_a_run_lasts_as_long_as_its_loop.backend" value="sim" />
      <property name="test_a_run_lasts_as_long_as_its_loop.owner" value="you" />
      <property name="test_a_run_lasts_as_long_as_its_loop.severity" value="medium" />
      <property name="test_a_run_lasts_as_long_as_its_loop.covers" value="" />
      <property name="test_a_run_lasts_as_long_as_its_loop.power" value="stores.plan:195 8 of 8" />
      <property name="test_a_run_lasts_as_long_as_its_loop.added" value="1 ready probe" />
      <property name="test_one_check_is_a_known_bug.line" value="stores.plan:198" />
      <property name="test_one_check_is_a_known_bug.seed" value="5" />
      <property name="test_one_check_is_a_known_bug.backend" value="sim" />
      <property name="test_one_check_is_a_known_bug.owner" value="you" />
      <property name="test_one_check_is_a_known_bug.severity" value="medium" />
      <property name="test_one_check_is_a_known_bug.covers" value="" />
      <property name="test_one_check_is_a_known_bug.power" value="" />
    </properties>
    <testcase name="two clusters survive their faults" time="0.402109" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:117
seed: 5
backend: sim
owner: you
severity: medium
added: 4 ready probes
replay: planc run plans/recovery/stores.plan::test_two_clusters_survive_their_faults --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="a tagged store serves again" time="0.122134" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:126
seed: 5
backend: sim
owner: you
severity: medium
added: 1 ready probe
replay: planc run plans/recovery/stores.plan::test_a_tagged_store_serves_again --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="flows survive a restart" time="0.114801" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:134
seed: 5
backend: sim
owner: you
severity: medium
added: 1 ready probe
replay: planc run plans/recovery/stores.plan::test_flows_survive_a_restart --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="an outage is expected" time="0.316148" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:142
seed: 5
backend: sim
owner: you
severity: medium
added: 84 recovery probes, 2 ready probes
replay: planc run plans/recovery/stores.plan::test_an_outage_is_expected --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="one of two clusters errs for good" time="0.302876" classname="recovery.stores" file="plans/recovery/stores.plan">
      <failure type="failed" message="stores.plan:150: every request works again: 130 s after the last fault, `read` on ruined.n1 still ends with 500; of 10 `read` requests to ruined.n1 after the heal, 10 got 500">stores.plan:150  scenario 'one of two clusters errs for good'
stores.plan:150  every request works again
    measured: 130 s after the last fault, `read` on ruined.n1 still ends with 500; of 10 `read` requests to ruined.n1 after the heal, 10 got 500
    wanted:   requests that worked before the faults work again after them
    request:  GET /values/ruining-0  (to ruined.n1)
    response: 500 {"value": null}  (98 times in the run, from 1.3 to 130.9 s)
    request:  PUT /values/ruining-1 {"value": "15"}  (to ruined.n1)
    response: connection refused  (2 times in the run, from 1.0 to 1.1 s)
    if the outage is intended, write `expect availability on ruining after heal &lt; 100%`

replay: planc run plans/recovery/stores.plan::test_one_of_two_clusters_errs_for_good --on sim --seed 5 --simulator 8</failure>
      <system-out>line: stores.plan:150
seed: 5
backend: sim
owner: you
severity: medium
added: 84 recovery probes, 2 ready probes
replay: planc run plans/recovery/stores.plan::test_one_of_two_clusters_errs_for_good --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="one of two clusters forgets" time="0.169617" classname="recovery.stores" file="plans/recovery/stores.plan">
      <failure type="failed" message="stores.plan:161: expect history of forgetting is linearizable: client 4 read forgetting-1 = nothing although client 1 had written forgetting-1 = 9, acknowledged 1.74 s before the read began">stores.plan:156  scenario 'one of two clusters forgets'
stores.plan:161  expect history of forgetting is linearizable
    measured: client 4 read forgetting-1 = nothing although client 1 had written forgetting-1 = 9, acknowledged 1.74 s before the read began
    client 1 wrote forgetting-1 = 9 from 0.578 to 0.579 s on forgetful.n1
    client 4 read forgetting-1 = nothing from 2.315 to 2.317 s on forgetful.n1

replay: planc run plans/recovery/stores.plan::test_one_of_two_clusters_forgets --on sim --seed 5 --simulator 8</failure>
      <system-out>line: stores.plan:156
seed: 5
backend: sim
owner: you
severity: medium
added: 2 ready probes
replay: planc run plans/recovery/stores.plan::test_one_of_two_clusters_forgets --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="a tagged store hangs" time="0.186244" classname="recovery.stores" file="plans/recovery/stores.plan">
      <failure type="failed" message="stores.plan:164: every request works again: 10 s after the last fault, `write` still ends with timeout">stores.plan:164  scenario 'a tagged store hangs'
stores.plan:164  every request works again
    measured: 10 s after the last fault, `write` still ends with timeout
    wanted:   each request works after the faults, because of the tag `serves-again`
    request:  GET /values/waiting-0  (to n1)
    response: timeout  (33 times in the run, from 1.8 to 11.6 s)
    request:  PUT /values/waiting-0 {"value": "7"}  (to n1)
    response: connection lost  (2 times in the run, from 1.0 to 1.0 s)
    the log of n1 ends with: started with 2 values

replay: planc run plans/recovery/stores.plan::test_a_tagged_store_hangs --on sim --seed 5 --simulator 8</failure>
      <system-out>line: stores.plan:164
seed: 5
backend: sim
owner: you
severity: medium
added: 24 recovery probes, 2 ready probes
replay: planc run plans/recovery/stores.plan::test_a_tagged_store_hangs --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="flows err for good" time="0.207170" classname="recovery.stores" file="plans/recovery/stores.plan">
      <failure type="failed" message="stores.plan:172: every request works again: 130 s after the last fault, `reprice` on n1 still ends with 500; of 14 `reprice` requests to n1 after the heal, 14 got 500">stores.plan:172  scenario 'flows err for good'
stores.plan:172  every request works again
    measured: 130 s after the last fault, `reprice` on n1 still ends with 500; of 14 `reprice` requests to n1 after the heal, 14 got 500
    wanted:   requests that worked before the faults work again after them
    request:  PUT /prices/mispricing-1 {"value": "11"}  (to n1)
    response: 500 {"value": null}  (35 times in the run, from 1.3 to 130.8 s)
    request:  GET /prices/mispricing-1  (to n1)
    response: connection lost  (2 times in the run, from 1.0 to 1.0 s)
    if the outage is intended, write `expect availability of reprice on mispricing after heal &lt; 100%`

replay: planc run plans/recovery/stores.plan::test_flows_err_for_good --on sim --seed 5 --simulator 8</failure>
      <system-out>line: stores.plan:172
seed: 5
backend: sim
owner: you
severity: medium
added: 21 recovery probes, 1 ready probe
replay: planc run plans/recovery/stores.plan::test_flows_err_for_good --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="a run lasts as long as its loop" time="0.106580" classname="recovery.stores" file="plans/recovery/stores.plan">
      <system-out>line: stores.plan:188
seed: 5
backend: sim
owner: you
severity: medium
power: stores.plan:195 8 of 8
added: 1 ready probe
replay: planc run plans/recovery/stores.plan::test_a_run_lasts_as_long_as_its_loop --on sim --seed 5 --simulator 8</system-out>
    </testcase>
    <testcase name="one check is a known bug" time="0.071464" classname="recovery.stores" file="plans/recovery/stores.plan">
      <skipped type="xfailed" message="known bug: the plan is never upgraded">stores.plan:198  scenario 'one check is a known bug'
xfailed: known bug: the plan is never upgraded
  stores.plan:201: expect reply.text == "premium": reply.text was "basic"
stores.plan:201  expect reply.text == "premium" [xfailed]
    measured: reply.text was "basic"
    request:  GET http://10.77.200.1:8080/plan
    response: 200 basic

replay: planc run plans/recovery/stores.plan::test_one_check_is_a_known_bug --on sim --seed 5 --simulator 8</skipped>
      <system-out>line: stores.plan:198
seed: 5
backend: sim
owner: you
severity: medium
replay: planc run plans/recovery/stores.plan::test_one_check_is_a_known_bug --on sim --seed 5 --simulator 8</system-out>
    </testcase>
  </testsuite>
</testsuites>
