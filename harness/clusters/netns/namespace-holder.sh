# Prints its pid as seen from the host, then waits for EOF on stdin.
set -e
# ip and iptables need a writable /run. The host's directories are linked into it, because a project, Node or TMPDIR may
# be in one, such as /run/media or /run/user. The working directory stays on the covered file system.
cd /run
mount -n -t tmpfs -o mode=755 hearsay /run
mkdir /run/netns /run/.host
# An unbindable mount is left out of the copy. A sandbox may refuse these mounts, and most runs do not need them.
if mount -n --make-unbindable /run; then
  mount -n --no-canonicalize --rbind . /run/.host || true
  mount -n --make-private /run
fi
cd /run
set --
for directory in .host/*/; do
  # systemd's resolver and nscd would pass a lookup to the host. The other two must be private.
  case ${directory#.host/} in systemd/ | nscd/ | netns/ | mount/ | '*/') ;; *) set -- "$@" "${directory%/}" ;; esac
done
[ $# = 0 ] || ln -s "$@" .
echo 1 > /proc/sys/net/ipv4/ip_forward
read -r pid rest < /proc/self/stat
echo "$pid"
exec cat > /dev/null
