# For GitHub and Gitea. A push to main publishes the image as `latest`. A tag like v0.2.0 publishes the image
# with that version, and a release with the packages. deploy/contributing/development.md has the set-up.
name: provd
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        parts: ["--full core lint scenarios:1/2", "--full quick scenarios:2/2", "--soak scenarios"]
    runs-on: ubuntu-latest
    container:
      image: debian:13
      # The init reaps ended processes.
      options: --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      - run: deploy/test ${{ matrix.parts }}

  components:
    runs-on: ubuntu-latest
    container:
      image: debian:13
      # For network namespaces, virtual machines and systemd. Gitea's runner ignores --privileged unless it allows it.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      # The steps have the condition, because a skipped job would also skip the jobs that need it.
      - name: Check that the runner is privileged
        if: vars.PRIVILEGED_TESTS != 'false'
        run: |
          unshare --mount --net true && exit
          echo "Allow privileged containers on this runner, or set the repository variable PRIVILEGED_TESTS to false."
          exit 1
      - if: vars.PRIVILEGED_TESTS != 'false'
        run: deploy/test --full components

  actionlint:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - run: docker run --rm --interactive docker.io/rhysd/actionlint:1.7.12 - <.github/workflows/provd.yaml

  soak:
    if: vars.PRIVILEGED_TESTS != 'false' && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
    strategy:
      fail-fast: false
      matrix:
        part: [browser, debian, firmware, fuzz, year, seeds, replay, sockets, newest, netbox]
    timeout-minutes: 60
    runs-on: ubuntu-latest
    container:
      image: debian:13
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # The upgrade's test installs the last release.
      - run: deploy/test --soak ${{ matrix.part }}

  # Nothing waits for this job, because a new ISO or Proxmox's server can make it fail.
  iso:
    if: >-
      vars.PRIVILEGED_TESTS != 'false' && vars.ISO_TESTS != 'false'
      && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
    strategy:
      fail-fast: false
      # Both could get the same computer, which has memory for one.
      max-parallel: 1
      matrix:
        release: ["9", "8"]
    timeout-minutes: 180
    runs-on: ubuntu-latest
    container:
      image: debian:13
      # For KVM and network namespaces.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      - name: Check that the runner has KVM, memory and disk space
        run: |
          refuse() {
            echo "The runner lacks $1. Use a larger one, or set the repository variable ISO_TESTS to false."
            exit 1
          }
          { test -c /dev/kvm && grep -qwE 'vmx|svm' /proc/cpuinfo; } || refuse KVM
          [ "$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)" -ge $((12 << 20)) ] || refuse "12 GiB of free memory"
          [ "$(df --output=avail -k /var/tmp | tail -n 1)" -ge $((15 << 20)) ] || refuse "15 GiB of free disk space"
      - run: deploy/try --iso ${{ matrix.release }} ${MIRROR:+--mirror "$MIRROR"} --rebuild --once --evidence evidence
        env:
          MIRROR: ${{ vars.ISO_MIRROR }}
      # This action refuses to run on Gitea. There, the log above has the result and provd's report.
      - if: always() && github.server_url == 'https://github.com'
        uses: actions/upload-artifact@v4
        with:
          name: proxmox-ve-${{ matrix.release }}
          path: evidence

  package:
    needs: [test, components, actionlint]
    runs-on: ubuntu-latest
    container: debian:13
    permissions:
      contents: write
    steps:
      - run: apt-get update && apt-get install --yes curl gh git jq lintian nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      - run: deploy/debian/build && deploy/debian/build --arch arm64
      - run: lintian --fail-on error,warning dist/*.deb
      - name: Publish a release
        if: github.event_name == 'push' && startsWith(github.ref, 'refs/tags/v')
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          ls dist/provd_"${GITHUB_REF_NAME#v}"_*.deb  # fails if provd/__init__.py has another version
          if [ "$GITHUB_SERVER_URL" = https://github.com ]; then
            exec gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/*.deb
          fi
          gitea() { curl -fsS -H "Authorization: token $GH_TOKEN" "$@"; }
          releases=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/releases
          release=$(gitea --json "{\"tag_name\": \"$GITHUB_REF_NAME\"}" "$releases")
          id=$(printf %s "$release" | jq .id)
          for package in dist/*.deb; do gitea -F "attachment=@$package" "$releases/$id/assets"; done

  image:
    needs: [test, components, actionlint]
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
    concurrency:  # Gitea 1.24 ignores the whole workflow if this is only a string.
      group: image-${{ github.event_name }}-${{ github.ref }}
    env:
      # Several runs can share one Docker engine.
      BUILT: localhost/provd:run-${{ github.run_id }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - name: Build the image
        run: docker build --file deploy/container/Dockerfile --label "org.opencontainers.image.revision=$GITHUB_SHA" --tag "$BUILT" .
      - name: Publish the image
        if: github.event_name == 'push'
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          # On Gitea, the token of a workflow cannot write packages.
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
        run: deploy/container/publish "$BUILT"
      - if: always()
        run: docker image rm "$BUILT" || true
