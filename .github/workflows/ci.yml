name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '43 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 240 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          # The last one is the default. .ci/run finds the other in JAVA_HOME_25_X64.
          java-version: |
            25
            17
      # Without root, the tests that mount file systems or create network namespaces would be skipped.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "JAVA_HOME_25_X64=$JAVA_HOME_25_X64" .ci/run ${{ github.event_name == 'schedule' && 'soak' || '' }}
