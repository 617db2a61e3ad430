# Builds and tests the release files of a tag, pushes the image, and drafts the release.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # No cache: nothing from another run may enter a release.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: node scripts/run.ts release --tag "$GITHUB_REF_NAME"
      - name: Add the npm packages and the Helm chart
        run: |
          npm run build
          npm pack --pack-destination dist/release --include-workspace-root \
            --workspace=packages/{client,serdes,streams,kafkajs,testing}
          helm package charts/odradek --destination "$RUNNER_TEMP/chart"
          # Its default name is that of the npm package.
          mv "$RUNNER_TEMP"/chart/*.tgz "dist/release/odradek-chart-${GITHUB_REF_NAME#v}.tgz"
          cd dist/release
          sha256sum -- *.tgz >>SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist/release
          compression-level: 0
          if-no-files-found: error

  test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: dist/release
      - run: node scripts/run.ts check-archive --from dist/release --starts 0
      - name: Test the Debian package
        if: runner.os == 'Linux'
        run: |
          .ci/install
          sudo apt-get install -y debootstrap debian-archive-keyring
          sudo env "PATH=$PATH" node scripts/run.ts check-debian --from dist/release

  # Each architecture builds natively, because the Dockerfile starts a node.
  image:
    needs: test
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, architecture: amd64 }
          - { os: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - env:
          ARCHITECTURE: ${{ matrix.architecture }}
          GH_TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCHITECTURE
          docker build --pull --tag "$image" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" .
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"

  publish:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: |
          sha256sum --check SHA256SUMS
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          gh release create "$GITHUB_REF_NAME" ./* --draft --verify-tag \
            --title "Odradek ${GITHUB_REF_NAME#v}" --notes "Image: \`$image\`"
