<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="5" failures="0" errors="0" skipped="0" time="174.023">
<testsuite name="hearsay seed x-1 on netns" tests="5" failures="0" errors="0" skipped="0" time="174.023">
<properties><property name="seed" value="x-1"/><property name="cluster" value="netns"/><property name="exitCode" value="0"/><property name="historyHash" value="5ed158658cb91135194ce56e79204022f6823b0f97129c53c6095aff5c9a97f5"/></properties>
<testcase classname="hearsay.property" name="convergence [serf]"><system-out>all 3 views equal and correct at the end; bound: 31.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="detection [serf]"><system-out>every crash was detected in time (2 observations, bound: 23.3 s); max 4.55 s</system-out></testcase>
<testcase classname="hearsay.property" name="accuracy [serf]"><system-out>no false positives in 174 s without other faults</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no member crashed (4 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect"><system-out>the fault took effect</system-out></testcase>
</testsuite>
</testsuites>
