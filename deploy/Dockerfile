# One Quorate node: docker build -f deploy/Dockerfile -t quorate:local .
#
# Run this in the directory of an unpacked release, or in a source tree after `mvn package`.
#
# Any base image with a Java 25 (or newer) runtime and a shell will do; deploy/base-image makes one where there is no
# registry: --build-arg BASE_IMAGE=quorate-base:local
#
# To lock a container down: --cap-drop ALL --security-opt no-new-privileges --read-only --tmpfs /tmp:exec
# The node unpacks native libraries in /tmp or in its volume, so one of the two must allow exec.
ARG BASE_IMAGE=eclipse-temurin:25-jre
FROM ${BASE_IMAGE}

COPY cli/target/quorate /opt/quorate

# An archive of classes fits only the Java that made it, so this image makes its own. It also runs a cluster
# under load, for a cache with the compilers' profiles. 7400 is the only account that the node needs; it owns its data
# and nothing else but the directory in which the compose files note that they have founded their cluster.
#
# That takes minutes. For a trial, --build-arg QUORATE_CDS=brief is quicker, but the nodes then take longer to warm up.
ARG QUORATE_CDS=create
RUN rm -f /opt/quorate/lib/*.jsa* /opt/quorate/lib/*.aot* \
 && /opt/quorate/bin/quorate training \
 && mkdir -p /var/lib/quorate /var/lib/quorate-founded \
 && chown 7400:7400 /var/lib/quorate /var/lib/quorate-founded \
 && chmod 700 /var/lib/quorate

ENV PATH=/opt/quorate/bin:$PATH \
    QUORATE_DATA_DIR=/var/lib/quorate

USER 7400:7400
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
EXPOSE 7400 7500 7600
STOPSIGNAL SIGTERM

# Asks this node alone, at the port of QUORATE_CLIENT_LISTEN, else 7400. It follows QUORATE_TLS_MODE.
# If TLS is set in a configuration file instead, set QUORATE_CA_FILE and QUORATE_SERVER_NAME.
# Each probe is a JVM: not too often.
HEALTHCHECK --interval=10s --timeout=10s --start-period=20s --retries=5 CMD ["quorate", "health"]

# Exec form, and the launcher execs java: SIGTERM reaches the node, which ends its work before it goes.
ENTRYPOINT ["quorate"]
CMD ["server"]
