# Runs on real macOS and Windows what `.ci/nightly macos windows` runs under emulation.
name: platforms
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      PLANC_SAME_EXAMPLES: '1'
    steps:
      # Some tests compare bytes with committed files. Others convert the line ends themselves.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - run: python -m pip install -e ".[test]"
      - name: Add the second loopback address, which Linux has by default
        if: runner.os == 'macOS'
        run: sudo ifconfig lo0 alias 127.0.0.2
      - name: Check that the generated modules are the same as on Linux
        run: planc compile plans --check
      - run: python -m pytest -n 3 -m "unit and not nightly"
      - run: python -m pytest tests/acceptance/platforms tests/runtime/external/test_allowed_hosts.py
