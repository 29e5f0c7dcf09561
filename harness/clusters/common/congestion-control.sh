# Gives every IPv4 route the congestion control $0. Prints the algorithm in effect, and then those of the kernel.
PATH=$PATH:/usr/sbin:/sbin
change_routes() {
  routes=$(ip -4 route show) || return
  echo "$routes" | while read -r route; do
    route=${route%% congctl *}
    ip route change ${route% linkdown} congctl "$0" || exit
  done
}
used=$(cat /proc/sys/net/ipv4/tcp_congestion_control)
[ "$used" != "$0" ] && change_routes && used=$0
echo "$used"
cat /proc/sys/net/ipv4/tcp_available_congestion_control || true
