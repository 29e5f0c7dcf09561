# Public incidents, written as steps. Run them with: hearsay test --file examples/incidents.yaml
# Each scenario has the faults of the incident. Whether the failure recurs depends on the installed version.
runs: 1
scenarios:
  # gravitational/gravity#2100: an operator prunes a member that is still running.
  prune-running-member:
    system: serf
    profile: quick
    steps:
      - operator: prune
        at: one
      - sleep: 2s
      - check

  # cybozu-go/neco#335: a member restarts while it is cut off and all others are down.
  restart-while-cut-off:
    system: serf
    profile: quick
    steps:
      - partition: one
        as: cut
      - until: detected
      - stop: all except cut
      - restart: cut
      - sleep: 3s
      - heal
      - check

  # redis/redis#2606: the successor of a failed master fails soon after that master has returned.
  second-failover:
    system: redis
    profile: quick
    steps:
      - kill: master
      - until: new master
        as: successor
      - heal
      - until: ready
      - kill: successor
      - until: new master
      - heal
      - check

  # etcd-io/etcd#9563: an isolated follower returns over a link that loses half of what it sends.
  flaky-follower:
    system: ./systems/etcd.mjs
    steps:
      - partition: follower
        as: flaky
        for: 5s
      - loss: 50%
        from: flaky
        for: 10s
      - check

  # etcd-io/raft#266: the leader can send, but not receive.
  deaf-leader:
    system: ./systems/etcd.mjs
    steps:
      - repeat: 3
        steps:
          - partition: { to: leader }
          - until: new leader
            within: 15s
            onTimeout: fail
          - heal
          - check

  # etcd-io/etcd#8129: one link between the leader and a follower is down.
  one-link:
    system: ./systems/etcd.mjs
    steps:
      - partition: { between: [leader, follower] }
        for: 10s
      - check

  # hashicorp/serf#498: TCP is blocked, and UDP passes.
  tcp-blocked:
    system: serf
    profile: quick
    steps:
      - partition: one
        transport: tcp
        for: 15s
      - check
