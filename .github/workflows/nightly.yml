# Runs the jobs of .ci/nightly. They install packages of Debian 12, and create namespaces and containers.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      quick:
        description: Run a sample of each step
        type: boolean

permissions:
  contents: read

env:
  QUICK: ${{ inputs.quick && '1' || '' }}

jobs:
  hosted:
    strategy:
      fail-fast: false
      matrix:
        job: [simulator, platforms, servers, containers]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: python:3.15-bookworm
      # The tests' own container engine cannot store its layers on an overlay.
      options: --privileged --init --volume /tmp
    steps:
      - run: apt-get update -qq && apt-get install -y -qq iproute2 nftables maven
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/nightly ${QUICK:+--quick} ${{ matrix.job }}

  # The test cluster needs cgroup v1, which hosted runners lack. CONTRIBUTING.md describes the runner.
  kubernetes:
    if: vars.KUBERNETES_RUNNER != ''
    runs-on: ${{ vars.KUBERNETES_RUNNER }}
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/nightly ${QUICK:+--quick} kubernetes
