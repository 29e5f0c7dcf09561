# Runs the scenarios of hearsay.yaml. A pull request is also compared with its base, and the label
# allow-regression accepts a regression.
name: hearsay
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
  push:
    branches: ["main"]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: hearsay-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      # A pull request is checked out as a merge commit, whose first parent is the base.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - run: npm ci
      - name: Test
        env:
          BASE: ${{ github.event_name == 'pull_request' && 'HEAD^1' || '' }}
          ALLOW: ${{ contains(github.event.pull_request.labels.*.name, 'allow-regression') || '' }}
        run: >-
          npx --no hearsay test --out "$RUNNER_TEMP/hearsay"
          ${BASE:+--against "$BASE"} ${ALLOW:+--allow-regression}
      - name: Summary
        if: ${{ !cancelled() }}
        working-directory: ${{ runner.temp }}
        run: |
          if [ -d hearsay ]; then sudo chown -R "$USER" hearsay; fi
          if [ -f hearsay/summary.md ]; then cat hearsay/summary.md >> "$GITHUB_STEP_SUMMARY"; fi
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: hearsay
          path: ${{ runner.temp }}/hearsay
