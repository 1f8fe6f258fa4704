# The OpenTelemetry Collector of test/originals/collector.
FROM debian:bookworm-slim
COPY collector /collector
ENTRYPOINT ["/collector"]
