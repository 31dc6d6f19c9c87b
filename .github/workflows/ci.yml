# Runs all of .ci/run in shards. It installs packages of Debian 12, and creates namespaces and containers.
name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Hosted runners lack cgroup v1, so they skip the tests on Kubernetes.
  linux:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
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
      - run: .ci/run --whole --shard ${{ matrix.shard }}/${{ strategy.job-total }}
