# No shell: BusyBox under the names sleep and httpd, which run nothing else.
FROM debian:bookworm-slim AS debian
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        busybox-static ca-certificates curl \
    && rm -rf /var/lib/apt/lists/*

FROM scratch
COPY --from=debian /bin/busybox /bin/sleep
COPY --from=debian /bin/busybox /bin/httpd
ENV PATH=/bin
