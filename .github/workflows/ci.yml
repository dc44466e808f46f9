# Runs .ci/run, which needs root on Debian 12 and the privileges to create namespaces and mount file systems.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash
jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 180 # enough for a release that also builds the kernel
    container:
      image: python:3.15-bookworm # Debian 12 with git and make
      options: --privileged --init
    env:
      CACHE_FOLDER: /var/cache/multicast-ci
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the short run compares the tree with the last release
          persist-credentials: false

      - name: Set up the container
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          # Some tests run labs as an ordinary user, which the AppArmor policy of the Ubuntu host prevents.
          rule=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e "$rule" ]; then echo 0 >"$rule"; fi
          WITH_BROWSER=true make set-up

      - name: Compute the cache key
        id: keys
        run: .ci/virtual-time keys >>"$GITHUB_OUTPUT"

      - name: Restore the kernel
        id: kernel
        uses: actions/cache/restore@v5
        with:
          path: ${{ env.CACHE_FOLDER }}/kernel
          key: ${{ steps.keys.outputs.kernel }}

      - name: Install or build the kernel
        run: PATH="$PWD/.venv/bin:$PATH" .ci/virtual-time restore "$CACHE_FOLDER"

      # This precedes the checks, so that the build is not lost if they fail or time out.
      - name: Save the kernel
        if: steps.kernel.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ env.CACHE_FOLDER }}/kernel
          key: ${{ steps.keys.outputs.kernel }}

      - name: Run the checks
        run: .ci/run
