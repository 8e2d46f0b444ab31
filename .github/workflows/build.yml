name: build

on:
  pull_request:
  push:
    branches: [main]
    tags: ['v*']

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - run: pip install 'cmake==4.4.*'
      - name: Install Maven
        run: |
          mvn -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=build
          echo "$GITHUB_WORKSPACE/build/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      # The image's compilers are too old for C23, so this also tests that tools/up installs one.
      - run: ./tools/up
      - run: ./tools/test
      - run: ./tools/up vertx

  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - name: Install Maven
        run: |
          mvn -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=build
          echo "$GITHUB_WORKSPACE/build/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - name: Install zig
        run: pip install --target build/zig "$(sed -n 's/^zig=//p' tools/lib/packages.sh)"
      - run: mvn -B -f src/vertx install -DskipTests -DskipQuarkus
        env:
          ZIG: ${{ github.workspace }}/build/zig/ziglang/zig${{ runner.os == 'Windows' && '.exe' || '' }}
      - run: java -jar src/vertx/example/target/example.jar --once

  packages:
    if: github.event_name == 'push'
    needs: [linux, portable]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - name: Check that the tag is the version
        if: github.ref_type == 'tag'
        run: grep -F "<revision>${GITHUB_REF_NAME#v}</revision>" src/vertx/pom.xml
      - run: docker build -f tools/packaging/Dockerfile --build-arg "SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)" -o build/packages .
      - name: Attach the packages
        if: github.ref_type == 'tag'
        working-directory: build/packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          for kind in static maven debug; do tar -czf "vertx-cluster-${GITHUB_REF_NAME#v}-$kind.tar.gz" "$kind"; done
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --notes 'See docs/changelog.md.'
          gh release upload --clobber "$GITHUB_REF_NAME" ./*.deb ./*.tar.gz image/*.tar
