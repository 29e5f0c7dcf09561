#!/usr/bin/env bash
# fetch-kernel.sh DIRECTORY [METAPACKAGE]: unpacks Debian's current kernel into DIRECTORY, unless that exists. It
# installs nothing, and needs no root.
set -euo pipefail
export PATH=$PATH:/usr/sbin:/sbin LC_ALL=C
target=$(realpath -m "${1:?usage: fetch-kernel.sh DIRECTORY [METAPACKAGE]}")
[ ! -e "$target" ] || exit 0

mkdir -p "$(dirname "$target")"
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

# The archive drops superseded kernels, so the name comes from a metapackage, and from fresh lists of our own.
mkdir -p lists/partial cache
apt=(-o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache")
apt-get "${apt[@]}" -qq update
# Debian 12 offers the kernel of Debian 13 under the first name.
for metapackage in ${2:-linux-image-6.12-amd64 linux-image-amd64}; do
  package=$(apt-cache "${apt[@]}" depends "$metapackage" | awk '/Depends: linux-image-/ { print $2 }') || continue
  [ -z "$package" ] || break
done
[ -n "$package" ] || { echo "apt has no kernel for $metapackage; the lab needs Debian on x86-64" >&2 && exit 1; }
apt-get "${apt[@]}" -qq download "$package"
dpkg-deb --extract ./*.deb package

mkdir -p kernel/lib
mv package/boot/vmlinuz-* kernel/vmlinuz
if [ -d package/usr/lib/modules ]; then mv package/usr/lib/modules kernel/lib; else mv package/lib/modules kernel/lib; fi
depmod --basedir kernel "$(ls kernel/lib/modules)"
# The directory appears complete or not at all. A concurrent call may have been faster.
mv --no-target-directory kernel "$target" || [ -e "$target/vmlinuz" ]
