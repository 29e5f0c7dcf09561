<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="11" failures="0" errors="0" skipped="5" time="12.466">
<testsuite name="hearsay scenario f, run 1 on netns" tests="11" failures="0" errors="0" skipped="5" time="12.466">
<properties><property name="seed" value="1"/><property name="cluster" value="netns"/><property name="exitCode" value="0"/><property name="historyHash" value="f2dea4bfd209a2b6450da9d4f61bca1a7f3a4b36cc8347e2b56f03b9dde46cfd"/><property name="faults" value="partition to one for 2s, kill one for 1s, check"/><property name="hearsay" value="0.8.0"/></properties>
<testcase classname="hearsay.property" name="detection [serf], scenario f, run 1"><skipped message="the detection bound is 37.3 s, and no member was down that long"/></testcase>
<testcase classname="hearsay.property" name="convergence [serf], scenario f, run 1"><system-out>all 3 views equal and correct at the end; bound: 31.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="lost-writes [serf], scenario f, run 1"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="phantom-values [serf], scenario f, run 1"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="accuracy [serf], scenario f, run 1"><skipped message="too little time free of severe faults and their aftermath: 5.07 s, and a suspicion can last 26.1 s"/></testcase>
<testcase classname="hearsay.property" name="refutation [serf], scenario f, run 1"><skipped message="no running member was suspected or marked dead"/></testcase>
<testcase classname="hearsay.property" name="no-crash, scenario f, run 1"><system-out>no member crashed (4 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="responsiveness, scenario f, run 1"><system-out>3 running members responded at the end</system-out></testcase>
<testcase classname="hearsay.property" name="return-to-idle, scenario f, run 1"><system-out>the traffic of 1 protocol returned to idle</system-out></testcase>
<testcase classname="hearsay.property" name="steps, scenario f, run 1"><system-out>3 of 3 steps ran; 1 check passed, in at most 126 ms</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect, scenario f, run 1"><system-out>all 2 faults took effect</system-out></testcase>
</testsuite>
</testsuites>
