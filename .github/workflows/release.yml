name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    needs: test
    runs-on: ubuntu-24.04
    environment: release
    # The scripts install Debian packages, and need root to make namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # Install scripts run before the key is on the machine.
      - run: npm run release -- --help
      - name: Let the ARM64 image's programs run
        run: |
          mountpoint -q /proc/sys/fs/binfmt_misc || mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
          arch-test arm64 || cat /usr/lib/binfmt.d/qemu-aarch64.conf > /proc/sys/fs/binfmt_misc/register
      - name: Build and sign
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          RELEASE_PUB: ${{ vars.RELEASE_PUB }}
          RELEASE_URL: ${{ vars.RELEASE_URL }}
        run: |
          keys=$(mktemp -d)
          trap 'rm -rf "$keys"' EXIT
          printf '%s\n' "${RELEASE_KEY:?}" > "$keys/release.key"
          printf '%s\n' "${RELEASE_PUB:?}" > "$keys/release.pub"
          unset RELEASE_KEY
          npm run release -- --key "$keys/release.key" --url "${RELEASE_URL:?}" --out dist/site
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/site
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: find . -maxdepth 1 -type f -exec gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes {} +
