# What a change must pass to land. This workflow has been checked with actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # The tests install Debian 12's packages. rustup installs the Rust of rust-toolchain.toml.
      image: rust:1-bookworm
      # Tests of faults mount disks and make networks.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # For grpcurl and Node.js 20, which Debian 12 lacks.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
