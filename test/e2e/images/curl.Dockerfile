# A client with curl. BusyBox is there so that two other images share this layer.
FROM debian:bookworm-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        busybox-static ca-certificates curl \
    && rm -rf /var/lib/apt/lists/*
