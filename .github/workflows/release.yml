# A tag such as v0.10.0 builds and tries a release, and publishes it to the places that the repository's variables name.
# This workflow passes actionlint, but has not run on GitHub yet. See docs/internals/releasing.md.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run check
      - run: npm run test:release -- install
      - run: npm run release
      - run: node scripts/release-images.mjs build/release
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.architecture }}
          path: build/release

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      # For npm's trusted publishing.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/download-artifact@v6
        with:
          path: build/artifacts
      - run: node scripts/publish-release.mjs "$GITHUB_REF_NAME" build/artifacts
        env:
          RELEASE_IMAGE: ${{ vars.RELEASE_IMAGE }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
          RELEASE_NPM_REGISTRY: ${{ vars.RELEASE_NPM_REGISTRY }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          RELEASE_GITHUB_REPOSITORY: ${{ vars.RELEASE_GITHUB_REPOSITORY }}
          GH_TOKEN: ${{ github.token }}
