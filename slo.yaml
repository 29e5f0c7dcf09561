# yaml-language-server: $schema=./slo.schema.json
# Service level objectives of a run: `--slo slo.yaml`.
#
# Each line is METRIC.STATISTIC: "OPERATOR VALUE".
#   metrics     `hearsay list` shows every one with its unit
#   statistics  count, mean, min, p50, p90, p95, p99, p999, max; metrics that are one number have none
#   operators   <  <=  >  >=
#   values      in the metric's unit, or with one: "< 2s", "< 5 %", "< 20 kB/s"
# A scope in front narrows a metric:
#   register/operation_ms.p99             a workload
#   swim/bytes_per_member_second          a protocol; swim.ping/ is one kind of its messages
#   during:partition/operation_ms.p99     what began during a fault
#   after:partition/convergence_ms.max    what began at the end of a fault; after:load/ at the end of the load
#   load/bytes_per_member_second          the time without faults, under load; idle/ without load
#
# An SLO is one of:
#   met
#   missed    exit code 3
#   unknown   exit code 2: it was due and cannot be decided, as when a run ends too early or overload may explain the value
#   not due   the run had no such fault, operation or event; the output names it. If no SLO is due, the exit code is 2
# A sample that never completed, such as a lost broadcast or a timeout, ranks above all others.
#
# Of several runs (--runs 10) each must meet a threshold. Other rules:
#   "< 2s in 9 of 10 runs"   one run of ten may miss it
#   "< 2s over all runs"     the samples of all runs are pooled
#   unknown_runs: "<= 1"     one run may be unknown, or have an unknown SLO
#
# The thresholds below suit `--partition --loss 0.1`: 7 members, the quick settings and a partition of 10 s. Those on medians and
# means are 2 to 2.5 times the typical value, so protocols that are three times slower miss them. Tails vary more, and have more room.

# Clients. A member serves reads and writes itself. A few reliable broadcasts time out in the minority.
register/operation_ms.p99: "< 1s"
operations_info_share: "< 2 %"

# Convergence of data and membership, from the end of each fault and of the load.
convergence_ms.mean: "< 1.2s"
convergence_ms.max: "< 5s"
merge_ms.max: "< 5s"

# Writes. The slowest wait for the end of the partition.
write_p50_ms.p50: "< 1.4s"
write_all_ms.p50: "< 3s"
write_all_ms.max: "< 15s"

# Broadcasts. rumor is best-effort and loses some in a partition, so it has no finite tail. bracha must deliver all.
delivery_ms.p50: "< 800ms"
bracha/delivery_ms.max: "< 15s"

# Failure detection. The first is due only if a member is killed.
detection_ms.p99: "< 5s"
refutation_ms.p50: "< 400ms"

# Cost.
bytes_per_member_second: "< 16 kB/s"
peak_bytes_per_second: "< 50 kB/s"
redundancy: "< 5"
