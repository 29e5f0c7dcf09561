bytes_per_member_second: < 6.9 kB/s in 2 of 3 runs
