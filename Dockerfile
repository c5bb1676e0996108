# The image with cairn-node, cairn and the page for browsers. The host needs no Rust.
#
#   docker build -t cairn .
#   podman build --format docker -t cairn .      podman's own format has no HEALTHCHECK
#
# How to run it: docs/containers.md, "In a container". packaging/Containerfile makes a node's image from its package.
ARG BASE=docker.io/library/debian:12-slim
# The stage or image that has the programs in /out.
ARG BUILT=build

FROM docker.io/library/rust:1.95.0-bookworm AS build
RUN apt-get update && apt-get install -y --no-install-recommends clang libclang-dev libjemalloc-dev nodejs npm python3
WORKDIR /cairn
COPY . .
RUN tools/setup && \
    cargo build --profile dist --locked -p cairn-node -p cairn-tools && \
    web/build && \
    packaging/containers/collect target/dist /out

FROM $BUILT AS built

FROM $BASE
# The certificates are for beacons, witnesses and S3.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libstdc++6 && \
    rm -rf /var/lib/apt/lists/*
# A number that is the same in every build, because files outside of the container belong to it.
RUN groupadd --system --gid 990 cairn-node && \
    useradd --system --uid 990 --gid 990 --home-dir /nonexistent --no-create-home cairn-node && \
    install -d -m 0700 -o 990 -g 990 /data
COPY --from=built /out /usr
USER 990:990
VOLUME /data
ENV CAIRN_CONFIG=/etc/cairn/node.toml CAIRN_DATA=/data
# Not /readyz: a node that waits for other members must not be ended for that.
HEALTHCHECK --start-period=60s CMD ["cairn-node", "status", "--alive"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["cairn-node"]
CMD ["run"]
