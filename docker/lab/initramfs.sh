#!/busybox sh
# The first process of the lab's kernel. It makes the host's files the root, under an overlay that keeps writes in memory.
set -e
/busybox find /modules -name "*.xz" -exec /busybox unxz {} +
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mkdir -p /host /memory /merged
/busybox mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs memory /memory
/busybox mkdir /memory/upper /memory/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/memory/upper,workdir=/memory/work root /merged
/busybox mount -t tmpfs -o mode=755 run /merged/run
/busybox cp /init.sh /job /merged/run
exec /busybox switch_root /merged /bin/sh /run/init.sh
