name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      release:
        description: Run the parts of make release-check
        type: boolean
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # for the changes since the last night
      - id: list
        shell: bash
        run: >
          make --silent nightly-parts FOR_RELEASE=${{ inputs.release == true }} BASE="$(git rev-list -1 --before='25 hours ago' HEAD)" |
          jq --raw-input --raw-output '"parts=\(split(" "))"' >>"$GITHUB_OUTPUT"
  part:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    # The tests of faults make network namespaces and loop devices.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # for the tests with earlier releases
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
      - run: git config --global --add safe.directory '*'
      - run: apt-get update && apt-get install --yes --no-install-recommends iproute2 systemd systemd-container debootstrap buildah
      # Each night has other seeds.
      - run: make ${{ matrix.part }} BATCH=${{ github.event_name == 'schedule' && github.run_number || 1 }}
