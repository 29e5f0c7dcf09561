<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="11" failures="0" errors="0" skipped="6" time="9.309">
<testsuite name="hearsay scenario f, run 1 on netns" tests="11" failures="0" errors="0" skipped="6" time="9.309">
<properties><property name="seed" value="1"/><property name="cluster" value="netns"/><property name="exitCode" value="0"/><property name="historyHash" value="2fb7503d931b8106c36f6ce0f6ac9caad05628bf0e839f91f5aaef9a6d65c322"/><property name="faults" value="partition one for 2s, check"/><property name="hearsay" value="0.9.0"/></properties>
<testcase classname="hearsay.property" name="convergence [serf], scenario f, run 1"><system-out>all 3 views equal and correct at the end; bound: 31.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="lost-writes [serf], scenario f, run 1"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="phantom-values [serf], scenario f, run 1"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="detection [serf], scenario f, run 1"><skipped message="no crash planned"/></testcase>
<testcase classname="hearsay.property" name="accuracy [serf], scenario f, run 1"><skipped message="too little time free of severe faults and their aftermath: 5.18 s, and a suspicion can last 26.1 s"/></testcase>
<testcase classname="hearsay.property" name="refutation [serf], scenario f, run 1"><skipped message="no running member was suspected or marked dead"/></testcase>
<testcase classname="hearsay.property" name="no-crash, scenario f, run 1"><system-out>no member crashed (3 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="responsiveness, scenario f, run 1"><system-out>3 running members responded at the end</system-out></testcase>
<testcase classname="hearsay.property" name="return-to-idle, scenario f, run 1"><skipped message="the run ended before all levels had to be back"/></testcase>
<testcase classname="hearsay.property" name="steps, scenario f, run 1"><system-out>2 of 2 steps ran; 1 check passed, in at most 5.27 ms</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect, scenario f, run 1"><system-out>the fault took effect</system-out></testcase>
</testsuite>
</testsuites>
