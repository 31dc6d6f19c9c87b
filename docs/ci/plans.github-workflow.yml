# A workflow that uses planc's action. Save it as .github/workflows/plans.yml.
# It uses `pull_request` and not `pull_request_target`, because a run executes code from the plans,
# and plans from forks must not get secrets.
name: plans
on:
  pull_request:
  push:
    branches: [main]                  # each new pull request continues the hunt of this branch

permissions:
  actions: read                       # for code scanning in a private repository
  checks: write
  contents: read
  pull-requests: write
  security-events: write

jobs:
  plans:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      # The token is read-only for a pull request from a fork or from Dependabot.
      CAN_WRITE: ${{ github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]' }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0              # planc diff needs the merge base

      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'      # your project's version; with 3.15, the action installs planc beside your packages

      # TODO: install your project, and the programs that its plans start. `planc check --on local` names the missing ones.

      - id: planc
        uses: OWNER/planc@main        # replace with your copy of planc: OWNER/REPO@REF, or ./vendor/planc
        with:
          fail-on: unproven           # stops what may weaken a test, until `planc diff --accept`
          arguments: --coverage       # adds the table of code coverage to the comment
          hunt: 5m                    # it needs a scenario with a `run`

      - if: ${{ !cancelled() && steps.planc.outputs.reports != '' }}
        uses: mikepenz/action-junit-report@v5
        with:
          report_paths: ${{ steps.planc.outputs.reports }}/**/junit.xml
          annotate_only: ${{ env.CAN_WRITE != 'true' }}

      - if: ${{ !cancelled() && steps.planc.outputs.comment != '' && env.CAN_WRITE == 'true' }}
        env:
          GH_TOKEN: ${{ github.token }}
          COMMENT: ${{ steps.planc.outputs.comment }}
          NUMBER: ${{ github.event.number }}
          MARK: '<!-- planc: ${{ github.workflow }} -->'
        run: |
          # All workflows comment as one account, so a mark identifies planc's comment.
          body="$RUNNER_TEMP/planc-marked.md" issues="repos/$GITHUB_REPOSITORY/issues"
          { printf '%s\n\n' "$MARK"; cat "$COMMENT"; } >"$body"
          own='.[] | select(.user.type == "Bot" and (.body | startswith(env.MARK))) | .id'
          ids="$(gh api --paginate "$issues/$NUMBER/comments" --jq "$own")"
          if [ -n "$ids" ]; then
            gh api --silent -X PATCH "$issues/comments/$(tail -n 1 <<<"$ids")" -F "body=@$body"
          else
            gh api --silent -X POST "$issues/$NUMBER/comments" -F "body=@$body"
          fi

      # If your private repository has code scanning, remove the last condition.
      - if: ${{ !cancelled() && steps.planc.outputs.sarif != '' && !github.event.repository.private }}
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: ${{ steps.planc.outputs.sarif }}
