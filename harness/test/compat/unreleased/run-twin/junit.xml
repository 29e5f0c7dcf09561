<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="10" failures="0" errors="0" skipped="6" time="5.132">
<testsuite name="hearsay seed 1 on netns" tests="10" failures="0" errors="0" skipped="6" time="5.132">
<properties><property name="seed" value="1"/><property name="cluster" value="netns"/><property name="exitCode" value="0"/><property name="historyHash" value="13944c16a9f56010f5c4d875bd9758214b10dc3aaf5acaa5649ceb40e36e029a"/><property name="faults" value="twin reached by n2"/><property name="hearsay" value="0.7.0"/></properties>
<testcase classname="hearsay.property" name="convergence [serf]"><system-out>all 2 views equal and correct at the end; bound: 31.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="lost-writes [serf]"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="phantom-values [serf]"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="detection [serf]"><skipped message="no crash planned"/></testcase>
<testcase classname="hearsay.property" name="accuracy [serf]"><skipped message="too little time free of severe faults and their aftermath: 603 ms, and a suspicion can last 19.1 s"/></testcase>
<testcase classname="hearsay.property" name="refutation [serf]"><skipped message="no running, correct member was suspected or marked dead"/></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no correct member crashed (3 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="responsiveness"><system-out>3 running members responded at the end</system-out></testcase>
<testcase classname="hearsay.property" name="return-to-idle"><skipped message="Byzantine members can keep the others busy"/></testcase>
<testcase classname="hearsay.property" name="fault-effect"><system-out>the fault took effect</system-out></testcase>
</testsuite>
</testsuites>
