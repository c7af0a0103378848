# Runs the README's two commands, and the integration tier. The tests on real parts need root, and run with .ci/run.
name: test

on: [push, pull_request]

permissions:
  contents: read

jobs:
  readme:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci && npm run demo
      - run: npm ci && npm test
      - run: npm run test:integration
