# A GitLab CI template for planc. It annotates merge requests, publishes JUnit results and coverage, and keeps the reports.
#
#   include:
#     - local: vendor/planc/docs/ci/planc.gitlab-ci.yml
#   variables:
#     PLANC_ON: local
#     PLANC_HUNT: 5m
#
# Only `planc:run` and `planc:hunt` execute code from the plans. The other jobs only read them.

# Without these rules a merge request's pipeline has only `planc:diff`, and failing plans can be merged.
# If your project has `workflow: rules` of its own, they replace these and must allow `merge_request_event`.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH && $CI_OPEN_MERGE_REQUESTS
      when: never
    - when: always

variables:
  PLANC_INSTALL: ./vendor/planc[sql]   # the argument of pip install: a copy of planc's source, a wheel or a URL
  PLANC_PATHS: ''             # plans or folders of plans; empty means the project's
  PLANC_ON: ''                # the backend; empty means the one of planc.yaml
  PLANC_FAIL_ON: ''           # verdicts of the comparison that fail the job, for instance unproven; see planc diff --accept
  PLANC_ARGUMENTS: ''         # further arguments of planc run; --coverage publishes the code coverage
  PLANC_HUNT: ''              # how long each merge request hunts for bugs, such as 5m; empty means no hunt
  PLANC_HUNT_ARGUMENTS: ''    # further arguments of planc hunt, such as --strict

.planc:
  image: python:3.15
  stage: test
  before_script:
    - python -m pip install --quiet --disable-pip-version-check "$PLANC_INSTALL"

.planc-findings:
  extends: .planc
  artifacts:
    when: always
    reports:
      codequality: gl-code-quality-report.json

# The report is for the merge request, and the second call is for the job's log.
planc:check:
  extends: .planc-findings
  script:
    - planc check $PLANC_PATHS --output-format gitlab >gl-code-quality-report.json || true
    - planc check $PLANC_PATHS
    - planc fmt $PLANC_PATHS --check
    - planc compile $PLANC_PATHS --check

planc:lint:
  extends: .planc-findings
  script:
    - planc lint $PLANC_PATHS --output-format gitlab >gl-code-quality-report.json || true
    - planc lint $PLANC_PATHS

planc:diff:
  extends: .planc-findings
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: 0              # planc diff needs the merge base
  script:
    - git fetch --quiet --no-tags origin "+refs/heads/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME:refs/remotes/origin/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"
    - target="origin/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"
    - planc diff --against "$target" $PLANC_PATHS --output-format gitlab >gl-code-quality-report.json || true
    - planc diff --against "$target" $PLANC_PATHS --output-format markdown >planc-diff.md || true
    - planc diff --against "$target" $PLANC_PATHS ${PLANC_FAIL_ON:+--fail-on "$PLANC_FAIL_ON"}
  artifacts:
    paths:
      - planc-diff.md

# Status 3: nothing failed, but a scenario was inconclusive. Status 4: every scenario was skipped.
# `allow_failure: {exit_codes: [3, 4]}` makes that a warning.
planc:run:
  extends: .planc
  script:
    - planc run $PLANC_PATHS ${PLANC_ON:+--on "$PLANC_ON"} --reports reports $PLANC_ARGUMENTS
  coverage: '/_coverage.coverage.xml \((\d+(?:\.\d+)?) %/'
  artifacts:
    when: always
    expose_as: planc report   # links the report and its table of code coverage in the merge request
    paths:
      - reports/
    reports:
      junit: reports/**/junit.xml
      coverage_report:
        coverage_format: cobertura
        path: reports/_coverage/coverage.xml

# All merge requests share one corpus, so each hunt continues where the last one ended.
planc:hunt:
  extends: .planc
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $PLANC_HUNT != ""
  script:
    - planc hunt $PLANC_PATHS ${PLANC_ON:+--on "$PLANC_ON"} --for "$PLANC_HUNT" --corpus .planc-corpus $PLANC_HUNT_ARGUMENTS
  cache:
    key: planc-hunt
    paths:
      - .planc-corpus/
    when: always              # a hunt that fails has made progress too
  artifacts:
    when: always
    expose_as: planc hunt     # links hunt.md with its matrix in the merge request
    paths:
      - reports/
  after_script:
    # A finding may be saved beside its plan, so the copies keep their paths.
    - git ls-files -z --others --modified '*.plan' ':!reports' | xargs -0 -r -I{} install -D -m 644 {} reports/found/{}
