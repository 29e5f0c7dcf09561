# Prints its pid as seen from the host, then waits for EOF on stdin.
set -e
mount -t tmpfs -o mode=755 hearsay /run
mkdir /run/netns
echo 1 > /proc/sys/net/ipv4/ip_forward
read -r pid rest < /proc/self/stat
echo "$pid"
exec cat > /dev/null
