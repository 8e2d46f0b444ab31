# Builds the release artifacts on any host with a container engine (docs/operators/build.md). In the checkout:
#
#   docker build -f tools/packaging/Dockerfile --ulimit nofile=4096:4096 -o build/packages .

ARG BASE=debian:12
FROM $BASE AS build
ENV LANG=C.UTF-8
WORKDIR /source
# zig opens all object files of its C library at once, and Podman may allow only 1024.
RUN ulimit -Sn 4096 || { echo 'the limit of open files is too low: add --ulimit nofile=4096:4096' >&2 && exit 2; }

# A separate layer, so that a change to the source does not install the tools again.
COPY tools/lib tools/lib
RUN root=/source && . tools/lib/common.sh && . tools/lib/packages.sh && \
    install_packages build debian static image java && install_zig

COPY . .
ARG SOURCE_DATE_EPOCH
RUN tools/package --no-install
RUN --mount=type=secret,id=maven,target=/root/.m2/settings.xml \
    mvn -B -ntp -f src/vertx deploy -DskipTests -DskipQuarkus \
    -DaltDeploymentRepository=release::file:///source/build/packages/maven

FROM scratch
COPY --from=build /source/build/packages /
