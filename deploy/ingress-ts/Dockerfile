# A replacement for the ingress-nginx image, with the same entrypoint, user name and preStop hook.
# Build it from the repository root, for amd64 or arm64:
#   docker build -f deploy/ingress-ts/Dockerfile -t ingress-ts .
FROM node:26-trixie AS build
WORKDIR /src
COPY pnpm-lock.yaml pnpm-workspace.yaml ./
RUN CI=true npx --yes pnpm@12.31.0 fetch
COPY . .
RUN CI=true npx --yes pnpm@12.31.0 install --frozen-lockfile --prefer-offline
RUN node tools/build/image-files.mjs ingress-ts /out

# Node alone, without package managers, headers and documentation.
FROM node:26-trixie-slim AS runtime
RUN cd /usr/local && rm -rf include share lib/node_modules *.md && find bin -mindepth 1 ! -name node -delete

FROM debian:trixie-slim
COPY --from=runtime /usr/local/ /usr/local/
# Node 26 needs libatomic1.
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get upgrade -y --with-new-pkgs --no-install-recommends \
    && apt-get install -y --no-install-recommends \
        nginx libnginx-mod-http-ndk libnginx-mod-http-lua libnginx-mod-stream libnginx-mod-stream-js libnginx-mod-http-headers-more-filter \
        libnginx-mod-http-set-misc libnginx-mod-http-brotli-filter libnginx-mod-http-brotli-static \
        libnginx-mod-http-geoip2 libnginx-mod-http-modsecurity modsecurity-crs \
        lua-resty-core lua-resty-lrucache lua-cjson dumb-init libcap2-bin libmimalloc3 procps ca-certificates libatomic1 \
    && rm -rf /var/lib/apt/lists/*
# Lets a non-root user bind ports below 1024: see deploy/launch.
RUN install -D -t /usr/local/libexec /usr/bin/sh /usr/bin/setpriv \
    && setcap cap_net_bind_service=+p /usr/local/libexec/sh cap_net_bind_service=+p /usr/local/libexec/setpriv \
        cap_net_bind_service=+p /usr/bin/dumb-init cap_net_bind_service=+ep /usr/sbin/nginx
# ModSecurity's files at the paths of the ingress-nginx image. libmodsecurity does not know Apache's IncludeOptional.
# The audit log goes to stdout, because the root may be read-only, and nothing is reported to the ModSecurity project.
RUN cd /etc/nginx && mkdir modsecurity owasp-modsecurity-crs \
    && mv modsecurity.conf unicode.mapping modsecurity/ \
    && sed -i -e 's|^SecAuditLog .*|SecAuditLog /dev/stdout|' -e 's|^SecStatusEngine .*|SecStatusEngine Off|' modsecurity/modsecurity.conf \
    && sed 's/^IncludeOptional/Include/' /usr/share/modsecurity-crs/owasp-crs.load > owasp-modsecurity-crs/nginx-modsecurity.conf \
    && ln -s /etc/modsecurity/crs/crs-setup.conf /usr/share/modsecurity-crs/rules owasp-modsecurity-crs/
RUN ln -s /opt/ingress-ts/launch /nginx-ingress-controller && ln -s /opt/ingress-ts/wait-shutdown /wait-shutdown \
    # The kubectl plugin of ingress-nginx runs /dbg.
    && printf '#!/bin/sh\nexec /nginx-ingress-controller dbg "$@"\n' > /dbg && chmod 755 /dbg \
    # ingress-nginx's manifests choose their own user and mount nothing, so any user may write here.
    && install -d -m 1777 /run/ingress-ts /tmp/nginx /etc/ingress-controller/geoip \
    # Paths that ingress-nginx's manifests, ConfigMaps and troubleshooting guides use.
    && ln -sf /run/ingress-ts/nginx.conf /etc/nginx/nginx.conf \
    && ln -s /usr/lib/*/libmimalloc.so.3 /usr/local/lib/libmimalloc.so \
    && chmod 777 /var/log/nginx \
    && ln -sf /dev/stdout /var/log/nginx/access.log \
    && ln -sf /dev/stderr /var/log/nginx/error.log
COPY --from=build /out/ /opt/ingress-ts/
# A small young generation keeps the process small; source maps would take 26 MiB.
ENV NODE_OPTIONS=--max-semi-space-size=2
USER www-data
EXPOSE 80 443
LABEL kubewire.version=0.11.0
ENTRYPOINT ["/usr/bin/dumb-init", "--"]
CMD ["/nginx-ingress-controller"]
