# Targets of the Gossip Glomers challenge 3e, for 25 nodes and a delay of 100 ms. glomers-3d.yaml explains the thresholds.
#   npx --no hearsay nemesis --program ./broadcast --members 25 --rate 50/s --delay 100ms --slo node_modules/hearsay/examples/nodes/glomers-3e.yaml
node/messages_per_operation: "< 40"
node/broadcast_all_ms.p50: "< 1.1s"
node/broadcast_all_ms.max: "< 2.1s"
