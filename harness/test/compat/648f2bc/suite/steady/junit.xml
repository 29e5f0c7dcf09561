<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="3" failures="0" errors="0" skipped="0" time="0.000">
<testsuite name="hearsay steady on sim" tests="3" failures="0" errors="0" skipped="0" time="0.000">
<properties><property name="subject" value="my-membership"/><property name="exitCode" value="0"/><property name="hearsay" value="0.5.0"/></properties>
<testcase classname="hearsay.property" name="properties, steady"><system-out>valid runs: 1 of 1</system-out></testcase>
<testcase classname="hearsay.slo" name="bytes_per_member_second &lt; 6.9 kB/s in 2 of 3 runs, steady"><system-out>measured 3.41 kB/s, threshold &lt; 6.9 kB/s; runs that met it: 1 of 1</system-out></testcase>
<testcase classname="hearsay.result" name="result, steady"><system-out>1 of 1 run valid, 2 properties not checked, 1 SLO met</system-out></testcase>
</testsuite>
</testsuites>
