<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="7" failures="0" errors="0" skipped="2" time="21.000">
<testsuite name="hearsay scenario steady, run 1 on sim" tests="7" failures="0" errors="0" skipped="2" time="21.000">
<properties><property name="seed" value="x"/><property name="cluster" value="sim"/><property name="exitCode" value="0"/><property name="historyHash" value="d25f621a7085c8681fdd7655d413c1d31233ff31a0da8273f962ed756aa17101"/><property name="hearsay" value="0.5.0"/></properties>
<testcase classname="hearsay.property" name="convergence [my-membership], scenario steady, run 1"><system-out>all 7 views equal and correct at the end; bound: 12.4 s</system-out></testcase>
<testcase classname="hearsay.property" name="detection [my-membership], scenario steady, run 1"><skipped message="no crash planned"/></testcase>
<testcase classname="hearsay.property" name="refutation [my-membership], scenario steady, run 1"><system-out>no running member was suspected</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash, scenario steady, run 1"><system-out>no member crashed (7 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="return-to-idle, scenario steady, run 1"><system-out>the traffic of 1 protocol returned to idle</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect, scenario steady, run 1"><skipped message="no fault planned"/></testcase>
<testcase classname="hearsay.slo" name="bytes_per_member_second &lt; 6.9 kB/s in 2 of 3 runs, scenario steady, run 1"><system-out>measured 3.41 kB/s, threshold &lt; 6.9 kB/s</system-out></testcase>
</testsuite>
</testsuites>
