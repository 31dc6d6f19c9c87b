name: planc
description: Check, lint and compare test plans in a pull request, run them, hunt for bugs, and keep the reports.
author: planc
branding:
  icon: check-circle
  color: blue

inputs:
  paths:
    description: Plans or folders of plans, separated by spaces. The default is all plans of the project.
    default: ''
  working-directory:
    description: The folder of the project.
    default: .
  against:
    description: The git ref to compare the plans with. The default is the base of the pull request, if there is one.
    default: ''
  fail-on:
    description: Verdicts of the comparison that fail the job, for instance `unproven`. Authors accept an intended change with `planc diff --accept`.
    default: ''
  lint:
    description: Whether lint findings fail the job.
    default: 'true'
  drift:
    description: Whether plans that are not formatted and modules that are not up to date fail the job.
    default: 'true'
  run:
    description: Whether the plans are run. A run executes code from the plans, so set this to false for untrusted plans.
    default: 'true'
  'on':
    description: The backend to run them on; empty means the one of planc.yaml.
    default: ''
  arguments:
    description: Further arguments of `planc run`, separated by spaces.
    default: ''
  shard:
    description: The part of the scenarios that this job runs, such as `2/4`. Give each job its own `artifact-name`.
    default: ''
  merge:
    description: A folder with the downloaded reports of all shards. They are merged and gated, and nothing is run.
    default: ''
  hunt:
    description: How long to hunt for bugs, such as `5m`; empty means no hunt. Like a run, a hunt executes code from the plans.
    default: ''
  hunt-arguments:
    description: Further arguments of `planc hunt`, such as `--strict`, separated by spaces.
    default: ''
  inconclusive:
    description: The result, `fail` or `pass`, if nothing failed but a scenario or the hunt was inconclusive, or all were skipped.
    default: fail
  upload:
    description: Whether the reports are kept as an artifact.
    default: 'true'
  artifact-name:
    description: The name of that artifact.
    default: planc-reports
  python-version:
    description: A Python, 3.15 or later, to put first on the PATH and to install planc into. By default, `python` stays the job's own.
    default: ''
  install:
    description: The argument of pip install. The default is the version of planc that contains this action, with the drivers for SQL.
    default: ''

outputs:
  comment:
    description: A file with the comparison and the code coverage as Markdown, ready as a comment; empty without both.
    value: ${{ steps.run.outputs.comment || steps.diff.outputs.comment }}
  sarif:
    description: A folder with the findings as SARIF, for github/codeql-action/upload-sarif.
    value: ${{ steps.check.outputs.sarif }}
  reports:
    description: The folder of the reports.
    value: ${{ steps.run.outputs.reports || steps.hunt.outputs.reports }}
  coverage:
    description: The merged code coverage as Cobertura XML; empty unless the run measured it.
    value: ${{ steps.run.outputs.coverage }}
  status:
    description: How the run ended, `passed`, `failed`, `inconclusive`, `skipped` (all of it); empty when nothing was run.
    value: ${{ steps.run.outputs.status }}

# Inputs reach the scripts only as environment variables, so that text from a pull request is never executed.
runs:
  using: composite
  steps:
    # The job has installed the project into its Python, so the project's commands must still find that one.
    - id: python
      name: Look for a suitable Python
      if: ${{ inputs.python-version == '' }}
      shell: bash
      run: |
        if python -I - 2>/dev/null <<'END'
        import os, pip, sys, sysconfig
        is_managed = os.path.exists(os.path.join(sysconfig.get_path("stdlib"), "EXTERNALLY-MANAGED"))
        sys.exit(sys.version_info < (3, 15) or (is_managed and sys.prefix == sys.base_prefix))
        END
        then echo "suitable=true"; else echo "suitable=false"; fi >>"$GITHUB_OUTPUT"

    - id: setup
      name: Set up Python
      uses: actions/setup-python@v6
      if: ${{ steps.python.outputs.suitable != 'true' }}
      with:
        python-version: ${{ inputs.python-version || '3.15' }}
        update-environment: ${{ inputs.python-version != '' }}

    - id: install
      name: Install planc
      shell: bash
      env:
        INSTALL: ${{ inputs.install }}
        ACTION: ${{ github.action_path }}
        SUITABLE: ${{ steps.python.outputs.suitable }}
        PYTHON: ${{ steps.setup.outputs.python-path }}
      run: |
        "${PYTHON:-python}" -m pip install --quiet --disable-pip-version-check "${INSTALL:-${ACTION}[sql]}"
        if [ "$SUITABLE" = false ]; then
          scripts="$("$PYTHON" -I -c 'import sysconfig; print(sysconfig.get_path("scripts"))')"
          mkdir -p "$RUNNER_TEMP/planc-bin"
          ln -sf "$scripts/planc" "$RUNNER_TEMP/planc-bin/"
          echo "$RUNNER_TEMP/planc-bin" >>"$GITHUB_PATH"
        fi

    - id: check
      name: Check the plans
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        sarif="$RUNNER_TEMP/planc-sarif"
        mkdir -p "$sarif"
        echo "sarif=$sarif" >>"$GITHUB_OUTPUT"
        planc check "${plans[@]}" --output-format sarif >"$sarif/check.sarif" || true
        planc check "${plans[@]}" --output-format github

    - id: drift
      name: Formatting and generated modules
      if: ${{ !cancelled() && steps.check.outcome == 'success' && inputs.drift == 'true' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        status=0
        for verb in fmt compile; do
          planc "$verb" "${plans[@]}" --check --output-format github || status=1
        done
        exit "$status"

    - id: lint
      name: Lint the plans
      if: ${{ !cancelled() && steps.check.outcome == 'success' && inputs.lint == 'true' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
        SARIF: ${{ steps.check.outputs.sarif }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        planc lint "${plans[@]}" --output-format sarif >"$SARIF/lint.sarif" || true
        planc lint "${plans[@]}" --output-format github

    - id: diff
      name: Compare the plans
      if: ${{ !cancelled() && steps.install.outcome == 'success' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
        AGAINST: ${{ inputs.against }}
        FAIL_ON: ${{ inputs.fail-on }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        against="${AGAINST:-${GITHUB_BASE_REF:+origin/$GITHUB_BASE_REF}}"
        if [ -z "$against" ]; then exit 0; fi
        # A clone of depth 1 lacks the base; without the history in between the two are compared as they are.
        if [ -z "$AGAINST" ] && ! git rev-parse --quiet --verify "$against^{commit}" >/dev/null; then
          git fetch --quiet --no-tags --depth=1 origin "+refs/heads/$GITHUB_BASE_REF:refs/remotes/origin/$GITHUB_BASE_REF"
        fi
        comment="$RUNNER_TEMP/planc-diff.md"
        status=0
        planc diff --against "$against" "${plans[@]}" --output-format markdown ${FAIL_ON:+--fail-on "$FAIL_ON"} \
          >"$comment" || status=$?
        if [ -s "$comment" ]; then
          planc diff --against "$against" "${plans[@]}" --output-format github ${FAIL_ON:+--fail-on "$FAIL_ON"} || true
          cat "$comment" >>"$GITHUB_STEP_SUMMARY"
          echo "comment=$comment" >>"$GITHUB_OUTPUT"
        fi
        exit "$status"

    # Ubuntu 24.04 denies the user namespaces of the test network. GitHub discards its own runners after
    # the job, but on any other machine the setting would stay, so that is left to its owner.
    - id: network
      name: Allow the test network
      if: ${{ steps.check.outcome == 'success' && !cancelled() && (inputs.run == 'true' || inputs.hunt != '') && inputs.merge == '' && inputs.on != 'sim' }}
      shell: bash
      run: |
        setting=kernel.apparmor_restrict_unprivileged_userns
        if [ "$(sysctl -n "$setting" 2>/dev/null)" != 1 ]; then exit 0; fi
        if [ "$RUNNER_ENVIRONMENT" = github-hosted ] && sudo -n sysctl -w "$setting=0"; then exit 0; fi
        echo "::warning title=planc::this runner restricts user namespaces, so the backend local may lack network faults and node names; run: sudo sysctl -w $setting=0"

    - id: run
      name: Run the plans
      if: ${{ steps.check.outcome == 'success' && !cancelled() && inputs.run == 'true' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
        BACKEND: ${{ inputs.on }}
        ARGUMENTS: ${{ inputs.arguments }}
        SHARD: ${{ inputs.shard }}
        MERGE: ${{ inputs.merge }}
        INCONCLUSIVE: ${{ inputs.inconclusive }}
        COMMENT: ${{ steps.diff.outputs.comment }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        read -rd '' -a more <<<"$ARGUMENTS" || true
        if [ -n "$SHARD" ]; then more=(--shard "$SHARD" "${more[@]}"); fi
        if [ -n "$MERGE" ]; then plans=(--merge "$MERGE"/*/); fi
        # A single artifact is downloaded without a folder of its own.
        if [ -n "$MERGE" ] && [ -f "$MERGE/run.json" ]; then plans=(--merge "$MERGE"); fi
        reports="$PWD/reports"
        echo "reports=$reports" >>"$GITHUB_OUTPUT"
        status=0
        planc run "${plans[@]}" ${BACKEND:+--on "$BACKEND"} --reports "$reports" "${more[@]}" || status=$?
        if [ -f "$reports/summary.md" ]; then cat "$reports/summary.md" >>"$GITHUB_STEP_SUMMARY"; fi
        if [ -f "$reports/_coverage/coverage.xml" ]; then
          comment="$RUNNER_TEMP/planc-comment.md"
          { if [ -n "$COMMENT" ]; then cat "$COMMENT" && echo; fi; cat "$reports/_coverage/table.md"; } >"$comment"
          echo "comment=$comment" >>"$GITHUB_OUTPUT"
          echo "coverage=$reports/_coverage/coverage.xml" >>"$GITHUB_OUTPUT"
        fi
        case "$status" in
          0) verdict=passed ;;
          3) verdict=inconclusive ;;
          4) verdict=skipped ;;
          *) verdict=failed ;;
        esac
        echo "status=$verdict" >>"$GITHUB_OUTPUT"
        if { [ "$status" = 3 ] || [ "$status" = 4 ]; } && [ "$INCONCLUSIVE" = pass ]; then
          echo "::warning title=planc::nothing failed, but the run was inconclusive; see the summary"
          exit 0
        fi
        exit "$status"

    # A cache cannot be changed, so each job saves a new one, and the next restores the newest. A pull
    # request sees its own caches first, and then those of its base and of the default branch.
    - id: corpus
      name: Restore the corpus
      if: ${{ steps.check.outcome == 'success' && !cancelled() && inputs.hunt != '' && inputs.merge == '' }}
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/planc-corpus
        key: planc-hunt:${{ github.job }}:${{ inputs.artifact-name }}:${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: 'planc-hunt:${{ github.job }}:${{ inputs.artifact-name }}:'

    - id: hunt
      name: Hunt for bugs
      if: ${{ steps.check.outcome == 'success' && !cancelled() && inputs.hunt != '' && inputs.merge == '' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        PLANS: ${{ inputs.paths }}
        BACKEND: ${{ inputs.on }}
        TIME: ${{ inputs.hunt }}
        ARGUMENTS: ${{ inputs.hunt-arguments }}
        INCONCLUSIVE: ${{ inputs.inconclusive }}
      run: |
        read -rd '' -a plans <<<"$PLANS" || true
        read -rd '' -a more <<<"$ARGUMENTS" || true
        echo "reports=$PWD/reports" >>"$GITHUB_OUTPUT"
        began="$RUNNER_TEMP/planc-hunt-began"
        touch "$began"
        status=0
        planc hunt "${plans[@]}" ${BACKEND:+--on "$BACKEND"} --for "$TIME" --corpus "$RUNNER_TEMP/planc-corpus" \
          "${more[@]}" | tee "$RUNNER_TEMP/planc-hunt.log" || status=$?
        # planc.yaml may name another folder for the reports.
        report="$(sed -n '$s/^report: //p' "$RUNNER_TEMP/planc-hunt.log")"
        if [ -f "$report" ]; then
          cat "$report" >>"$GITHUB_STEP_SUMMARY"
          if ! [ "$report" -ef reports/hunt.md ]; then mkdir -p reports && cp -R "${report%.md}"* reports/; fi
        fi
        # A finding may be saved beside its plan, so the copies keep their paths.
        find . \( -path ./reports -o -name '.?*' \) -prune -o -name '*.plan' -newer "$began" -print0 |
          while IFS= read -rd '' plan; do mkdir -p "reports/found/${plan%/*}" && cp "$plan" "reports/found/$plan"; done
        if [ "$status" = 3 ] && [ "$INCONCLUSIVE" = pass ]; then
          echo "::warning title=planc::the hunt has no finding, but was inconclusive; see the summary"
          exit 0
        fi
        exit "$status"

    - name: Save the corpus
      if: ${{ always() && steps.hunt.outputs.reports != '' }}
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/planc-corpus
        key: ${{ steps.corpus.outputs.cache-primary-key }}

    - name: Keep the reports
      if: ${{ always() && inputs.upload == 'true' && (steps.run.outputs.reports != '' || steps.hunt.outputs.reports != '') }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact-name }}
        path: ${{ steps.run.outputs.reports || steps.hunt.outputs.reports }}
        if-no-files-found: ignore
