name: hearsay release gate
description: Inject faults into a build and its baseline, and fail on a violated property, a missed SLO or a regression.

inputs:
  file:
    description: The scenarios that `hearsay test` runs, if they are not in hearsay.yaml at the root of the repository.
    default: ''
  args:
    description: >-
      In place of hearsay.yaml, flags of `hearsay nemesis`, such as `--system serf --binary ./serf --kill one`. Quotes group words;
      nothing is expanded.
    default: ''
  build:
    description: With `args`, a shell command that builds what is tested. It runs several times, in separate checkouts, and last in the working tree.
    default: ''
  slo:
    description: With `args`, the path of an SLO file.
    default: ''
  runs:
    description: Runs per side, by default as for `hearsay test`, or 10 with `args`. A paired comparison that is undecided adds more.
    default: ''
  baseline:
    description: >-
      The git revision to compare with; empty for none. `auto` is the base of a pull request or of a merge queue's entry, for a tag
      the previous release, and otherwise the previous commit. It needs `fetch-depth: 2` in actions/checkout, or 0 with a tag,
      a pull request's head or a queue that rebases.
    default: auto
  allow-regression:
    description: With `true`, a regression, or a baseline that does not build, is reported but passes. A violated property or a missed SLO still fails.
    default: 'false'
  time-limit:
    description: Without `args`, how long the test may take apart from the builds, such as `30m`. It overrides `timeLimit` in hearsay.yaml.
    default: ''
  fail-on-flaky:
    description: Without `args`, `true` also fails on a failure that does not recur.
    default: 'false'
  sudo:
    description: With `true`, installs iproute2, nftables and iptables with apt-get and runs as root, as network namespaces need.
    default: 'false'
  name:
    description: Names the artifact with the reports. Each use in a workflow needs its own, of letters, digits, dots, dashes and underscores.
    default: gate

outputs:
  directory:
    description: Has the runs and reports. That is the `--out` of `hearsay test`; with `args`, they are in `before`, `after` and `comparison`.
    value: ${{ steps.install.outputs.directory }}

# The steps are implemented in harness/cli/action/.
runs:
  using: composite
  steps:
    - name: Note the job's PATH
      id: job
      shell: bash
      run: echo "path=$PATH" >> "$GITHUB_OUTPUT"

    - name: Set up Node.js
      uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false

    # Only hearsay gets that Node.js. The job's PATH goes before it again, for the build, the members and later steps.
    - name: Install hearsay
      id: install
      shell: bash
      env:
        JOB_PATH: ${{ steps.job.outputs.path }}
        SUITE: ${{ inputs.file }}
        ARGS: ${{ inputs.args }}
        NAME: ${{ inputs.name }}
        BUILD: ${{ inputs.build }}
        SLO: ${{ inputs.slo }}
        RUNS: ${{ inputs.runs }}
        BASELINE: ${{ inputs.baseline }}
        SUDO: ${{ inputs.sudo }}
        TIME_LIMIT: ${{ inputs.time-limit }}
        FAIL_ON_FLAKY: ${{ inputs.fail-on-flaky }}
        MATRIX: ${{ toJSON(matrix) }}
      run: |
        node=$(command -v node)
        echo "node=$node" >> "$GITHUB_OUTPUT"
        echo "$JOB_PATH" >> "$GITHUB_PATH"
        (cd "$GITHUB_ACTION_PATH" && npm ci --include=dev && node entry/cli.js --version) || exit
        PATH=$JOB_PATH:$PATH exec "$node" "$GITHUB_ACTION_PATH/dist/action.js" prepare

    # Adding or removing a label changes no code, so the commit's runs are evaluated again. "Re-run jobs" makes new ones.
    - name: Restore the runs of this commit
      id: cached
      if: inputs.args != '' && inputs.baseline != '' && contains(github.event.action, 'label') && github.run_attempt == 1
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.install.outputs.directory }}/*/summary.json
        key: ${{ steps.install.outputs.key }}
        restore-keys: ${{ steps.install.outputs.key }}

    - name: Run the baseline and this build
      id: nemesis
      if: steps.cached.outputs.cache-matched-key == ''
      shell: bash
      env:
        SUITE: ${{ inputs.file }}
        ARGS: ${{ inputs.args }}
        BUILD: ${{ inputs.build }}
        SLO: ${{ inputs.slo }}
        RUNS: ${{ inputs.runs }}
        BASELINE: ${{ inputs.baseline }}
        ALLOW_REGRESSION: ${{ inputs.allow-regression }}
        TIME_LIMIT: ${{ inputs.time-limit }}
        FAIL_ON_FLAKY: ${{ inputs.fail-on-flaky }}
        SUDO: ${{ inputs.sudo }}
        # Lets the baseline's build run any container. A self-hosted runner may have data to lose.
        HEARSAY_DISPOSABLE: ${{ env.HEARSAY_DISPOSABLE || runner.environment == 'github-hosted' && '1' || '' }}
        OUT: ${{ steps.install.outputs.directory }}
        ACTION_NODE: ${{ steps.install.outputs.node }}
      run: exec "$ACTION_NODE" "$GITHUB_ACTION_PATH/dist/action.js" run

    - name: Cache the runs of this commit
      if: inputs.args != '' && inputs.baseline != '' && github.event_name == 'pull_request' && steps.cached.outputs.cache-matched-key == ''
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.install.outputs.directory }}/*/summary.json
        key: ${{ steps.install.outputs.key }}${{ github.run_id }}-${{ github.run_attempt }}

    - name: Gate
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
        BASELINE: ${{ inputs.baseline }}
        ALLOW_REGRESSION: ${{ inputs.allow-regression }}
        CODE: ${{ steps.nemesis.outputs.code }}
        OUT: ${{ steps.install.outputs.directory }}
        ACTION_NODE: ${{ steps.install.outputs.node }}
      run: exec "$ACTION_NODE" "$GITHUB_ACTION_PATH/dist/action.js" gate

    - name: Upload the reports
      if: ${{ !cancelled() && steps.install.outcome == 'success' }}
      uses: actions/upload-artifact@v7
      with:
        name: hearsay-${{ inputs.name }}
        path: ${{ steps.install.outputs.directory }}
        overwrite: true
