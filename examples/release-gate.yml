# Fails a pull request that violates a property, misses an SLO, or regresses against its base. Copy this file to .github/workflows/.
# It is written for Serf's repository. The label allow-regression accepts a regression without new runs.
# A tag is compared with the previous release. To accept a regression, run the workflow on it by hand.
# hearsay's action.yml describes every input.
name: release gate
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
  merge_group:
  push:
    tags: ["v[0-9]+.[0-9]*"]
  workflow_dispatch:
    inputs:
      allow-regression: { description: Accept regressions, type: boolean }
permissions: { contents: read, pull-requests: read }
# A new commit cancels the runs of the previous one. A new label waits for them.
concurrency:
  group: release gate ${{ github.ref }}
  cancel-in-progress: ${{ github.event.action == 'synchronize' }}

jobs:
  gate:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      # A merge queue's event has no labels, but its branch is named after the pull request.
      - id: queue
        if: github.event_name == 'merge_group'
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          entry=${GITHUB_REF##*/pr-}
          gh api "repos/$GITHUB_REPOSITORY/pulls/${entry%-*}" \
            --jq '"allow=\(any(.labels[].name; ascii_downcase == "allow-regression"))"' >> "$GITHUB_OUTPUT"
      # Push a copy of hearsay's repository to your organization, and name it here.
      # Pin a full commit hash: a tag can move, and this runs as root.
      - uses: YOUR_ORG/hearsay@COMMIT_SHA
        with:
          # For an image, end the build with `docker build -t app .`, and use --image app in place of --binary.
          build: go build -o bin/serf ./cmd/serf
          # Test other faults in further jobs, each with another `name`: --partition --vary shape,duration,idle,
          # --partition --loss 5%, and --kill one --second-fault same,other,partition.
          args: --system serf --binary bin/serf --profile quick --kill one
          # Your thresholds; start from hearsay's slo.yaml, or leave this out.
          slo: slo.yaml
          sudo: true
          allow-regression: ${{ contains(github.event.pull_request.labels.*.name, 'allow-regression') || steps.queue.outputs.allow == 'true' || inputs.allow-regression == true }}
