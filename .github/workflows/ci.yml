name: CI
on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  # New advisories come without a commit.
  schedule:
    - cron: "17 4 * * 1"
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  advisories:
    runs-on: ubuntu-24.04
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: .ci/advisories

  manual:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - run: packaging/site
      - uses: actions/upload-artifact@v4
        with:
          name: manual
          path: target/site

  test:
    if: github.event_name != 'schedule' && github.ref_type != 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need root on Debian, and make namespaces and control groups. Containers need a /tmp that is no overlay.
    container:
      image: rust:1.95-bookworm
      options: --privileged --cgroupns=host --init
      volumes: ["/tmp"]
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          micromamba create --yes --prefix /opt/nextest --channel conda-forge cargo-nextest
          echo /opt/nextest/bin >> "$GITHUB_PATH"
      - uses: Swatinem/rust-cache@v2
        with:
          workspaces: |
            .
            tests/sim
      - run: .ci/run

  qualify:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        part: [tests, machines, macos, upgrade, long, compose, soak, hosts]
    container:
      image: rust:1.95-bookworm
      options: --privileged --cgroupns=host --init
      volumes: ["/tmp"]
    steps:
      - uses: actions/checkout@v4
        with:
          # The previous release is built from its commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          rustup target add aarch64-apple-darwin aarch64-unknown-linux-gnu
          cargo install --locked cargo-nextest
      - if: matrix.part == 'hosts'
        run: |
          apt-get update
          apt-get install --yes gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static qemu-system-arm binfmt-support
      - run: tests/qualify ${{ matrix.part }}

  release:
    if: github.ref_type == 'tag'
    needs: [advisories, qualify]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    container: rust:1.95-bookworm
    env:
      SKEP_DOWNLOAD_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag is the version
        run: grep -qx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Install the tools
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install --yes gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static python3-pip gh
          pip install --target /opt ziglang==0.17.1
          echo /opt/ziglang >> "$GITHUB_PATH"
          rustup target add aarch64-unknown-linux-gnu aarch64-apple-darwin x86_64-apple-darwin
      - run: packaging/release
      - name: Make a draft of the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/release-files/*
