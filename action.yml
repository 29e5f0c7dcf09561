name: hearsay release gate
description: Inject faults into a build and its baseline, and fail on a violated property, a missed SLO or a regression.

inputs:
  args:
    description: Flags of `hearsay nemesis`, such as `--system serf --binary ./serf --kill one`. Quotes group words; nothing is expanded.
    required: true
  build:
    description: A shell command that builds what is tested. It runs once in each side's checkout, directly before that side's runs.
    default: ''
  slo:
    description: The path of an SLO file.
    default: ''
  runs:
    description: Runs per side.
    default: '10'
  baseline:
    description: >-
      The git revision to compare with; empty for none. The default is the base of a pull request, or the previous commit, and needs
      `fetch-depth: 2` in actions/checkout.
    default: HEAD^1
  allow-regression:
    description: With `true`, a regression or a missing baseline is reported but passes. A violated property or a missed SLO still fails.
    default: 'false'
  sudo:
    description: With `true`, installs iproute2, nftables and iptables with apt-get and runs as root, as `--system` and `--cluster netns` need.
    default: 'false'
  name:
    description: Names the artifact with the reports. Each use in a workflow needs its own, of letters, digits, dots, dashes and underscores.
    default: gate

outputs:
  directory:
    description: Has the runs and reports, in `before`, `after` and `comparison`.
    value: ${{ steps.install.outputs.directory }}

runs:
  using: composite
  steps:
    - name: Install hearsay
      id: install
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
        NAME: ${{ inputs.name }}
      run: |
        [[ -n $ARGS ]] || { echo 'hearsay: the input args is empty; give it flags of hearsay nemesis, such as --partition'; exit 64; }
        [[ $NAME =~ ^[A-Za-z0-9][A-Za-z0-9._-]*$ ]] || { echo 'hearsay: invalid input name; use letters, digits, dots, dashes and underscores'; exit 64; }
        cd "$GITHUB_ACTION_PATH"
        npm ci --include=dev
        echo "directory=$RUNNER_TEMP/hearsay-runs/$NAME" >> "$GITHUB_OUTPUT"

    # Adding or removing a label changes no code, so the commit's runs are evaluated again. "Re-run jobs" makes new ones.
    - name: Restore the runs of this commit
      id: cached
      if: inputs.baseline != '' && contains(github.event.action, 'label') && github.run_attempt == 1
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.install.outputs.directory }}/*/summary.json
        key: hearsay-${{ github.event.pull_request.head.sha }}-${{ inputs.name }}/
        restore-keys: hearsay-${{ github.event.pull_request.head.sha }}-${{ inputs.name }}/

    - name: Run the baseline and this build
      id: nemesis
      if: steps.cached.outputs.cache-matched-key == ''
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
        BUILD: ${{ inputs.build }}
        SLO: ${{ inputs.slo }}
        RUNS: ${{ inputs.runs }}
        BASELINE: ${{ inputs.baseline }}
        SUDO: ${{ inputs.sudo }}
        OUT: ${{ steps.install.outputs.directory }}
      run: |
        scratch=$(mktemp -d "$RUNNER_TEMP/hearsay-XXXXXX")
        xargs printf '%s\0' <<< "$ARGS" > "$scratch/args"
        mapfile -d '' args < "$scratch/args"
        hearsay=(node "$GITHUB_ACTION_PATH/dist/cli.js")
        if [[ $SUDO == true ]]; then
          sudo apt-get update
          sudo apt-get install -y iproute2 nftables iptables
          hearsay=(sudo env "PATH=$PATH" "${hearsay[@]}")
        fi
        nemesis() {
          "${hearsay[@]}" nemesis "${args[@]}" --runs "$RUNS" --seed "$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT-$1" --out "$OUT/$1" "${@:2}"
        }
        if [[ -n $BASELINE ]]; then
          commit=$(git rev-parse --quiet --verify --end-of-options "$BASELINE^{commit}") ||
            { echo "hearsay: the baseline $BASELINE is not in the checkout; raise fetch-depth in actions/checkout"; exit 64; }
          git worktree add --quiet --detach "$scratch/before" "$commit"
          # If the baseline does not build or run, the gate reports that nothing was compared.
          (cd "$scratch/before" && bash -ec "$BUILD" && nemesis before) || true
        fi
        # Both builds may write to one place, such as an image tag, so each directly precedes its runs.
        bash -ec "$BUILD" || { echo "failed: this commit does not build: $BUILD"; exit 1; }
        code=0
        nemesis after ${SLO:+--slo "$SLO"} || code=$?
        if [[ $SUDO == true && -d $OUT ]]; then sudo chown -R "$(id -u):$(id -g)" "$OUT"; fi
        echo "code=$code" >> "$GITHUB_OUTPUT"
        # Exit codes up to 3 are results, which the gate evaluates.
        [[ $code -le 3 && -f $OUT/after/summary.json ]] || exit "$((code > 0 ? code : 1))"

    - name: Cache the runs of this commit
      if: inputs.baseline != '' && github.event_name == 'pull_request' && steps.cached.outputs.cache-matched-key == ''
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.install.outputs.directory }}/*/summary.json
        key: hearsay-${{ github.event.pull_request.head.sha }}-${{ inputs.name }}/${{ github.run_id }}-${{ github.run_attempt }}

    - name: Gate
      shell: bash
      env:
        BASELINE: ${{ inputs.baseline }}
        ALLOW_REGRESSION: ${{ inputs.allow-regression }}
        CODE: ${{ steps.nemesis.outputs.code }}
        OUT: ${{ steps.install.outputs.directory }}
      run: |
        cd "$OUT"
        if [[ -z $BASELINE ]]; then
          cat after/summary.md >> "$GITHUB_STEP_SUMMARY"
          exit "$CODE"
        fi
        flags=(--gate --markdown --out comparison)
        if [[ $ALLOW_REGRESSION == true ]]; then flags+=(--allow-regression); fi
        rm -rf comparison
        node "$GITHUB_ACTION_PATH/dist/cli.js" compare before after "${flags[@]}" >> "$GITHUB_STEP_SUMMARY"

    - name: Upload the reports
      if: ${{ !cancelled() && steps.install.outcome == 'success' }}
      uses: actions/upload-artifact@v7
      with:
        name: hearsay-${{ inputs.name }}
        path: ${{ steps.install.outputs.directory }}
        overwrite: true
