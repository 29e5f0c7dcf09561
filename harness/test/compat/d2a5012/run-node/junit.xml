<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hearsay" tests="6" failures="2" errors="0" skipped="0" time="4.045">
<testsuite name="hearsay seed x on local" tests="6" failures="2" errors="0" skipped="0" time="4.045">
<properties><property name="seed" value="x"/><property name="cluster" value="local"/><property name="exitCode" value="1"/><property name="historyHash" value="9abb83425a715f828dd9a814071dfaf17570196452b9d8b0db4719ba66394ad5"/></properties>
<testcase classname="hearsay.property" name="convergence [node]"><failure type="invalid" message="views still differed 2.13 s after the last fault or change; the limit is 1 s">n0 and n2 held different views at 4.012 s; the first difference is at values[1]: n0 has 4, n2 has 1.
{&quot;type&quot;:&quot;view&quot;,&quot;channel&quot;:&quot;node&quot;,&quot;round&quot;:10,&quot;member&quot;:&quot;n0&quot;,&quot;time&quot;:4010793239,&quot;digest&quot;:&quot;c449977c604305fb&quot;,&quot;values[1]&quot;:&quot;4&quot;}
{&quot;type&quot;:&quot;view&quot;,&quot;channel&quot;:&quot;node&quot;,&quot;round&quot;:10,&quot;member&quot;:&quot;n2&quot;,&quot;time&quot;:4011538294,&quot;digest&quot;:&quot;095e6409821c0a5c&quot;,&quot;values[1]&quot;:&quot;1&quot;}
</failure></testcase>
<testcase classname="hearsay.property" name="lost-writes [node]"><failure type="invalid" message="3 of 6 acknowledged values were missing at some node at the end: 1, 2, 3">n0, n1 never got the value 1, which n2 acknowledged at 0.506 s.
{&quot;type&quot;:&quot;invoke&quot;,&quot;time&quot;:502379145,&quot;process&quot;:0,&quot;op&quot;:1,&quot;member&quot;:&quot;n2&quot;,&quot;workload&quot;:&quot;broadcast&quot;,&quot;channel&quot;:&quot;node&quot;,&quot;f&quot;:&quot;broadcast&quot;,&quot;value&quot;:&quot;n2:1&quot;,&quot;planned&quot;:501225000}
{&quot;type&quot;:&quot;ok&quot;,&quot;time&quot;:506137343,&quot;process&quot;:0,&quot;op&quot;:1,&quot;member&quot;:&quot;n2&quot;,&quot;f&quot;:&quot;broadcast&quot;,&quot;value&quot;:{&quot;origin&quot;:&quot;n2&quot;,&quot;life&quot;:1,&quot;sequence&quot;:1}}
{&quot;type&quot;:&quot;view&quot;,&quot;member&quot;:&quot;n0&quot;,&quot;time&quot;:4010793239,&quot;round&quot;:10,&quot;missing&quot;:1}
{&quot;type&quot;:&quot;view&quot;,&quot;member&quot;:&quot;n1&quot;,&quot;time&quot;:4012076992,&quot;round&quot;:10,&quot;missing&quot;:1}
</failure></testcase>
<testcase classname="hearsay.property" name="phantom-values [node]"><system-out>the last reads of 3 nodes showed only what clients had sent, each value once</system-out></testcase>
<testcase classname="hearsay.property" name="answered [node]"><system-out>every node answered to the end</system-out></testcase>
<testcase classname="hearsay.property" name="no-crash"><system-out>no member crashed (3 starts)</system-out></testcase>
<testcase classname="hearsay.property" name="fault-effect"><system-out>the fault took effect</system-out></testcase>
</testsuite>
</testsuites>
