# Targets of the Gossip Glomers challenge 3d, for 25 nodes and a delay of 100 ms:
#   npx --no hearsay nemesis --program ./broadcast --members 25 --rate 50/s --delay 100ms --slo node_modules/hearsay/examples/nodes/glomers-3d.yaml
# Half of Maelstrom's operations are reads, and here reads do not count: its 100 operations a second are 50 broadcasts, and its 30 messages
# per operation are 60 per broadcast.
# Nodes are polled ten times a second, which adds up to 100 ms: the challenge's 400 ms and 600 ms are 500 ms and 700 ms here.
# A broadcast that some node never gets ranks last, so it misses the threshold on the maximum.
node/messages_per_operation: "< 60"
node/broadcast_all_ms.p50: "< 500ms"
node/broadcast_all_ms.max: "< 700ms"
