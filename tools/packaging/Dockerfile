# Builds the release artifacts on any host with a container engine (docs/operators/build.md). In the checkout:
#
#   docker build -f tools/packaging/Dockerfile --ulimit nofile=4096:4096 -o build/packages .

ARG BASE=debian:12
ARG MAVEN=maven:3.10-eclipse-temurin-25
FROM $MAVEN AS maven

FROM $BASE AS build
ENV LANG=C.UTF-8
WORKDIR /source
# zig opens all object files of its C library at once, and Podman may allow only 1024.
RUN ulimit -Sn 4096 || { echo 'the limit of open files is too low: add --ulimit nofile=4096:4096' >&2 && exit 2; }

# A separate layer, so that a change to the source does not install the tools again. The compiler is clang-22.
COPY tools/lib tools/lib
RUN root=/source && . tools/lib/common.sh && . tools/lib/packages.sh && \
    packages_trust=p11-kit && install_packages build debian static image java trust && install_zig

# Debian's CMake, JDK and Maven are too old. The JDK trusts the certificate authorities of the base image.
COPY --from=maven /opt/java/openjdk /opt/java
COPY --from=maven /usr/share/maven /opt/maven
ENV JAVA_HOME=/opt/java PATH=/opt/cmake/bin:/opt/java/bin:/opt/maven/bin:$PATH
RUN python3 -m venv /opt/cmake && /opt/cmake/bin/pip install --no-cache-dir cmake==4.4.5 && \
    trust extract --overwrite --format=java-cacerts --purpose=server-auth /opt/java/lib/security/cacerts

COPY . .
ARG SOURCE_DATE_EPOCH
RUN tools/package --no-install
RUN --mount=type=secret,id=maven,target=/root/.m2/settings.xml \
    mvn -B -ntp -f src/vertx deploy -DskipTests -DskipQuarkus \
    -DaltDeploymentRepository=release::file:///source/build/packages/maven

FROM scratch
COPY --from=build /source/build/packages /
