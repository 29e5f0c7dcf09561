# A member that measures its network, and prints one line for each result. Only the first member has PEERS.
# It sends for DURATION seconds to one peer, and then to all at once; 0 leaves that out.
set -f
PATH=$PATH:/usr/bin
serve() { echo "$1" $(iperf3 --server --one-off --json --port "$2"); }
send() { iperf3 --client "$1" --port "$2" --time "$DURATION" --length "$BLOCK" > /dev/null; }

if [ -z "$PEERS" ]; then
  serve alone 5201 &
  serve shared 5202 &
else
  for peer in $PEERS; do
    # A peer's container may not exist yet.
    for attempt in 1 2 3 4 5 6 7 8 9 10; do
      reply=$(ping -n -c 1 -W 3 "$peer") && break
      sleep 1
    done
    echo first $reply
  done
  sleep 2
  echo ping $(ping -n -c 15 -i 0.2 "$peer")
  if [ "$DURATION" != 0 ]; then
    send "$peer" 5201
    for peer in $PEERS; do send "$peer" 5202 & done
  fi
fi
exec sleep 600
