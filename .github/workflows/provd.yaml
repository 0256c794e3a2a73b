# For GitHub and Gitea. A tag like v0.2.0 also publishes a release with the packages, and the image.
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
        parts: ["core lint scenarios:1/3", "quick scenarios:2/3", "components scenarios:3/3"]
    runs-on: ubuntu-latest
    container:
      image: debian:13
      # Privileged for network namespaces, virtual machines and systemd. The init reaps ended processes.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      - run: deploy/test --full ${{ matrix.parts }}

  soak:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        part: [browser, debian, firmware, fuzz, year, seeds, replay, sockets, newest]
    timeout-minutes: 60
    runs-on: ubuntu-latest
    container:
      image: debian:13
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes git nodejs && git config --system safe.directory '*'
      - uses: actions/checkout@v6
      - run: deploy/test --soak ${{ matrix.part }}

  package:
    needs: test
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
          id=$(gitea --json "{\"tag_name\": \"$GITHUB_REF_NAME\"}" "$releases" | jq .id)
          for package in dist/*.deb; do gitea -F "attachment=@$package" "$releases/$id/assets"; done

  image:
    needs: test
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
      - run: docker build --file deploy/container/Dockerfile --tag provd .
      - name: Publish the image
        if: github.event_name == 'push' && startsWith(github.ref, 'refs/tags/v')
        env:
          # On Gitea, the token of a workflow cannot write packages.
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
        run: |
          registry=${GITHUB_SERVER_URL#https://}
          [ "$registry" != github.com ] || registry=ghcr.io
          docker login "$registry" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            docker tag provd "$registry/${GITHUB_REPOSITORY,,}:$tag"
            docker push "$registry/${GITHUB_REPOSITORY,,}:$tag"
          done
