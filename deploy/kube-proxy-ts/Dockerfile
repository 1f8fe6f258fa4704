# A replacement for the kube-proxy image, with the same command. Build it from the repository root, for amd64 or arm64:
#   docker build -f deploy/kube-proxy-ts/Dockerfile -t kube-proxy-ts .
FROM node:26-trixie AS build
WORKDIR /src
COPY pnpm-lock.yaml pnpm-workspace.yaml ./
RUN CI=true npx --yes pnpm@12.31.0 fetch
COPY . .
RUN CI=true npx --yes pnpm@12.31.0 install --frozen-lockfile --prefer-offline
RUN node tools/build/image-files.mjs kube-proxy-ts /out

# Node alone, without package managers, headers and documentation.
FROM node:26-trixie-slim AS runtime
RUN cd /usr/local && rm -rf include share lib/node_modules *.md && find bin -mindepth 1 ! -name node -delete

FROM debian:trixie-slim
COPY --from=runtime /usr/local/ /usr/local/
# The iptables package has both the legacy and the nft programs. The proxy chooses between them at startup.
# iproute2, ipset and ipvsadm only remove what IPVS mode left on a node. Node 26 needs libatomic1.
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get upgrade -y --with-new-pkgs --no-install-recommends \
    && apt-get install -y --no-install-recommends iptables nftables conntrack nfacct kmod \
        iproute2 ipset ipvsadm libatomic1 \
    && rm -rf /var/lib/apt/lists/*
# Sets written by Debian 13's nft crash the nft of older hosts, and Debian 12's nft crashes on the sets of newer hosts.
# The proxy runs Debian 12's as `nft`, and switches to `nft-fallback` on a node where that one crashes.
RUN apt-get update && mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: trixie' | head -n 1) \
    && echo "deb $mirror bookworm main" > /etc/apt/sources.list.d/bookworm.list \
    && apt-get update && cd /tmp && apt-get download nftables/bookworm libnftables1/bookworm \
    && for package in *.deb; do dpkg --extract "$package" /opt/nft; done \
    && printf '#!/bin/sh\nLD_LIBRARY_PATH=%s exec /opt/nft/usr/sbin/nft "$@"\n' /opt/nft/usr/lib/*-linux-* > /usr/local/sbin/nft \
    && chmod 755 /usr/local/sbin/nft \
    && ln -s /usr/sbin/nft /usr/local/sbin/nft-fallback \
    && rm -rf /tmp/*.deb /etc/apt/sources.list.d/bookworm.list /var/lib/apt/lists/*
RUN ln -s /opt/kube-proxy-ts/main.js /usr/local/bin/kube-proxy && ln -s /opt/kube-proxy-ts/go-runner /go-runner
COPY --from=build /out/ /opt/kube-proxy-ts/
# A small young generation keeps the process small; source maps would take 45 MiB.
ENV NODE_OPTIONS=--max-semi-space-size=4
LABEL kubewire.version=0.11.0
ENTRYPOINT ["/usr/local/bin/kube-proxy"]
