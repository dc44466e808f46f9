# Builds and tests both wheels for a tag, and attaches them to a release together with the kernel's source.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: python:3.15-bookworm # a newer distribution would raise the glibc version that the kernel needs
      options: --privileged --init # the kernel needs ptrace and executable temporary space
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - name: Build both wheels and the kernel's source archive
        run: |
          make kernel-wheel ARGS="--source-url $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/tag/$GITHUB_REF_NAME"
          .venv/bin/python -m hatchling build --target wheel
          # This fails unless the tag is the version of the package.
          ls "dist/multicast_harness-${GITHUB_REF_NAME#v}-py3-none-any.whl"

      - name: Test the wheels as an ordinary user
        run: .ci/test-wheels dist

      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist

      # GPL-2.0 requires the kernel's source on the same page as its wheel, so attach all files.
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
