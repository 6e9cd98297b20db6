name: Simulate

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        search: [defects, seeds]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - name: Catch every seeded defect
        if: matrix.search == 'defects'
        run: bench/bin/cairn-bench simulate --defects
      # Each run takes the next 2,000 seeds. Repeating a run repeats its seeds.
      - name: Run fresh seeds
        if: matrix.search == 'seeds'
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * 2000))
          bench/bin/cairn-bench simulate --seeds "$first..$((first + 1999))"
