<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="5" failures="0" errors="1" skipped="0" time="7.000">
<testsuite name="hearsay seed x on sim" tests="5" failures="0" errors="1" skipped="0" time="7.000">
<properties><property name="seed" value="x"/><property name="cluster" value="sim"/><property name="exitCode" value="2"/><property name="historyHash" value="231671202ba5ac117c6ab0f517214c2cb9b987d697a64436176a201001d06985"/></properties>
<testcase classname="hearsay.property" name="convergence [swim]"><system-out>all 4 views equal and correct at the end; the limit is 18.5 s</system-out></testcase>
<testcase classname="hearsay.property" name="detection [swim]"><system-out>the others noticed in time that a member had gone (3 cases, limit 7.15 s); the slowest took 1.43 s</system-out></testcase>
<testcase classname="hearsay.property" name="refutation [swim]"><system-out>there was no wrong suspicion, and all 9 status changes followed SWIM&#39;s rules</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no member crashed (5 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect"><error type="unknown" message="1 of 3 faults had no effect: mtu-1 (0 of 292 messages)"></error></testcase>
</testsuite>
</testsuites>
