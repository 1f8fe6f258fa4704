# The root file system of the virtual machine, with Debian's kernel and its modules.
FROM node:26-trixie-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends kmod iproute2 socat curl ipset ipvsadm \
    && cd /tmp && apt-get download $(apt-cache depends --recurse --important linux-image-cloud-amd64 | grep -E '^linux-(image|binary|modules)-[0-9]') \
    && for package in *.deb; do dpkg --extract "$package" kernel; done \
    && cp kernel/boot/vmlinuz-* /vmlinuz && mv kernel/usr/lib/modules /usr/lib/ && depmod "$(ls /usr/lib/modules)" \
    && rm -rf /tmp/* /var/lib/apt/lists/*
