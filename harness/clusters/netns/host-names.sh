# Execs a command with the files of the directory $0 in place of those in /etc, and with the host name $1 unless that is
# empty. It must run in new mount and UTS namespaces.
set -e
for file in "$0"/*; do
  [ ! -e "/etc/${file##*/}" ] || mount -n --bind "$file" "/etc/${file##*/}"
done
# nscd would pass a lookup to the host over a Unix socket.
[ ! -d /var/run/nscd ] || mount -n -t tmpfs hearsay /var/run/nscd
if [ -n "$1" ]; then
  # Only the host's root may write the file, and not every distribution has the program.
  { echo "$1" > /proc/sys/kernel/hostname; } 2> /dev/null || hostname "$1" || true
fi
shift
exec "$@"
