<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="5" failures="0" errors="0" skipped="0" time="9.000">
<testsuite name="hearsay seed x on sim" tests="5" failures="0" errors="0" skipped="0" time="9.000">
<properties><property name="seed" value="x"/><property name="cluster" value="sim"/><property name="exitCode" value="0"/><property name="historyHash" value="b9e2ecba752b3c8e4b07dcaef0fbfad7fbf2464398913741098168f54c136e56"/></properties>
<testcase classname="hearsay.property" name="convergence [cassandra]"><system-out>all 3 views equal and correct at the end; the limit is 49.4 s</system-out></testcase>
<testcase classname="hearsay.property" name="detection [cassandra]"><system-out>the others noticed in time that a member had gone (6 cases, limit 25.9 s); the slowest took 1.1 s</system-out></testcase>
<testcase classname="hearsay.property" name="reinstatement [cassandra]"><system-out>no member that was up was suspected or declared dead, and none of 12 status changes went back to an older generation</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no member crashed (6 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect"><system-out>all 3 faults took effect</system-out></testcase>
</testsuite>
</testsuites>
