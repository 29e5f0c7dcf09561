# Fails a pull request that violates a property, misses an SLO, or regresses against its base. Copy this file to .github/workflows/.
# It takes about half an hour: 2 x 10 runs of 80 s. The label allow-regression accepts a regression without new runs.
# hearsay's action.yml describes every input.
name: release gate
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
permissions: { contents: read }
# A new commit cancels the runs of the previous one. A new label waits for them.
concurrency:
  group: release gate ${{ github.ref }}
  cancel-in-progress: ${{ github.event.action == 'synchronize' }}

jobs:
  gate:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 2 }
      # Name the repository that has hearsay, and pin a full commit hash: a tag can move, and this runs as root.
      - uses: YOUR_ORG/hearsay@COMMIT_SHA
        with:
          build: make serf
          # Serf may take 36 s to detect a crash, so the member must be down for longer (60% of --time), with no other fault. Test
          # partitions in a second job, with another `name` and --partition --loss 5% --time 70s.
          args: --system serf --binary ./serf --kill one
          slo: slo.yaml
          sudo: true
          allow-regression: ${{ contains(github.event.pull_request.labels.*.name, 'allow-regression') }}
