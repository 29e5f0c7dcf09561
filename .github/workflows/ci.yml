name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    # The tests need root, Debian 12's packages, namespaces and cgroups. Their Docker engines keep images in /tmp, which
    # must not be an overlay itself.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    env:
      SCOPE: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '--all' || '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # CPU quotas need a cgroup without processes of its own. A process that has exited meanwhile cannot be moved.
      - run: mkdir -p /sys/fs/cgroup/init && { xargs -n1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/init/cgroup.procs || true; }
      - run: bash .ci/run ${SCOPE:+"$SCOPE"}
