#!/bin/sh
# Prepares the lab's system as a distribution would, runs vitest, and powers off.
# /run/job sets TREE, NODE, KERNEL and vitest's arguments. Only /run/out and /run/results are written to the host.
set -e
. /run/job
PATH=${NODE%/*}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH HOME=/run/home TMPDIR=/run/tmp CI=1 NO_COLOR=1 HEARSAY_CI_RESULTS=/run/results
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 -o nsdelegate cgroup /sys/fs/cgroup
mount -t devtmpfs dev /dev
ln -s /proc/self/fd /dev/fd
mkdir -p /dev/shm /run/out /run/results /lib/modules "$HOME" "$TMPDIR"
mount -t tmpfs shm /dev/shm
mount -t tmpfs tmp "$TMPDIR"
for share in out results; do mount -t 9p -o trans=virtio $share /run/$share; done
# No module is loaded in advance: the kernel loads each when hearsay first needs it, as on a user's machine.
mount --bind "$KERNEL/lib/modules" /lib/modules

# Ubuntu's reverse path filter, which new network namespaces inherit.
for device in all default; do echo 2 >/proc/sys/net/ipv4/conf/$device/rp_filter; done
ip link set lo up

# An ordinary account must reach the checkout and Node, which may be in a private directory.
for path in "$TREE" "${NODE%/*}"; do
  while [ -n "$path" ]; do chmod o+rx "$path" && path=${path%/*} || exit; done
done

cd "$TREE"
echo "Linux $(uname -r)"
set +e
# Through a pipe, because vitest would take the console for a terminal.
{
  "$NODE" node_modules/vitest/vitest.mjs run --config docker/lab/vitest.config.ts --configLoader runner "$@" </dev/null
  echo $? >/run/out/status
} 2>&1 | cat
# Changing the console's settings waits for its output.
stty sane
echo o >/proc/sysrq-trigger
sleep 10
