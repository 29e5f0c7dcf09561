<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="7" failures="0" errors="0" skipped="2" time="174.067">
<testsuite name="hearsay seed x-1 on netns" tests="7" failures="0" errors="0" skipped="2" time="174.067">
<properties><property name="seed" value="x-1"/><property name="cluster" value="netns"/><property name="exitCode" value="0"/><property name="historyHash" value="a7d365dbbbba0b78a2f50bb5ebd20b5ad6ac5e1a769a493fe32ed60be5501aca"/><property name="faults" value="host-failure, restart with state"/><property name="hearsay" value="0.5.0"/></properties>
<testcase classname="hearsay.property" name="convergence [serf]"><system-out>all 3 views equal and correct at the end; bound: 31.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="lost-writes [serf]"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="phantom-values [serf]"><skipped message="the plan has no writes for this protocol"/></testcase>
<testcase classname="hearsay.property" name="detection [serf]"><system-out>every crash was detected in time (2 observations, bound: 23.3 s); max 4.74 s</system-out></testcase>
<testcase classname="hearsay.property" name="accuracy [serf]"><system-out>no false positives in 174 s without severe faults</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no member crashed (4 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect"><system-out>the fault took effect</system-out></testcase>
</testsuite>
</testsuites>
