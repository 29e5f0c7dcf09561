# The member image for --cluster docker. Where the local node is not a Linux binary, as on a Mac, hearsay has the engine build
# it. On Linux, `hearsay image` builds the same image from the local node, without a registry. To build it manually:
#
#   npm ci
#   docker build -f docker/Dockerfile -t hearsay-member .
#   HEARSAY_IMAGE=hearsay-member npm run nemesis -- --cluster docker --partition --loss 0.1
#
# Nothing here depends on the architecture: for Kubernetes, build with `docker buildx build --platform linux/amd64,linux/arm64`.
#
# BASE: an image with Node.js 26 in /usr/local/bin and, unless it has nft, tc and libfaketime already, apt-get.
ARG BASE=node:26-bookworm-slim
FROM ${BASE}
ARG HEARSAY_VERSION=0.10.0

USER 0:0
# Tools for the containers that inject faults. Members have no capabilities, so they cannot use them.
RUN set -e; \
    node=$(/usr/local/bin/node --version); major=${node%%.*}; \
    if [ "${major#v}" -lt 26 ]; then \
      echo "hearsay needs Node.js 26, but BASE has $node; use another, such as node:26-bookworm-slim" >&2; \
      exit 69; \
    fi; \
    if ! command -v nft >/dev/null || ! command -v tc >/dev/null || ! command -v iptables >/dev/null; then \
      apt-get update; \
      apt-get install -y --no-install-recommends nftables iptables perl-base iproute2 libfaketime; \
      rm -rf /var/lib/apt/lists/*; \
    fi; \
    mkdir -p /state /hearsay; \
    chown 10001:10001 /state; \
    chmod 700 /state; \
    for library in /usr/lib/*/faketime/libfaketime.so.1 /usr/lib/faketime/libfaketime.so.1; do \
      if [ -e "$library" ]; then ln -sf "$library" /hearsay/libfaketime.so.1; fi; \
    done
COPY dist/member.js dist/driver.js dist/inspector.js dist/queue.js dist/queue.pl dist/THIRD-PARTY-LICENSES.txt /hearsay/

LABEL hearsay.version=${HEARSAY_VERSION}
USER 10001:10001
ENTRYPOINT ["/usr/local/bin/node", "/hearsay/member.js"]
