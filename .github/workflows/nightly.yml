name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  seeds:
    strategy:
      fail-fast: false
      matrix:
        script:
          - sim -- --traces 1000
          - sim -- --world agents --seeds 1000 --jobs 4
          - fuzz -- --seconds 1800
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # Each night gets new seeds, and a rerun repeats them.
      - run: npm run ${{ matrix.script }} --seed "$((GITHUB_RUN_NUMBER * 1000))"
