#!/bin/bash
# Process 1 of a node, started in new namespaces: mounts the node's root, changes into it and runs /etc/services.d/*.
#   node-init.sh NODE-DIRECTORY IMAGE-ROOT KUBERNETES-PREFIX SHARED-DIRECTORY
set -euo pipefail
[ $$ = 1 ] || { echo 'node-init.sh must be process 1 of a new PID namespace' >&2; exit 1; }
cd "$1"
# /proc is still the machine's, so this is the ID that nsenter needs.
read -r id _ </proc/self/stat
echo "$id" >pid

mkdir -p root work var/{lib,log}
mount -t overlay overlay -o "lowerdir=$2,upperdir=upper,workdir=work" root
cd root
mkdir -p kubernetes shared old usr/lib/modules
# containerd cannot keep its overlays on an overlay.
mount --bind ../var var
ln -s /run var/run
mount --bind -o ro "$3" kubernetes
mount --bind "$4" shared
mount -t tmpfs tmpfs run
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys

# A privileged Pod gets the node's devices, and must not get the machine's.
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev/
mkdir dev/{pts,shm}
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
ln -s null dev/kmsg

# Mounted inside the cgroup namespace, each hierarchy shows only this node's subtree.
mount -t tmpfs tmpfs sys/fs/cgroup
while IFS=: read -r _ controller _; do
  [ -n "$controller" ] || continue
  mkdir "sys/fs/cgroup/${controller#name=}"
  mount -t cgroup -o "${controller/name=/none,name=}" cgroup "sys/fs/cgroup/${controller#name=}"
done <proc/1/cgroup

# Machine-wide sysctls are read-only. The six that the kubelet insists on are covered by plain files.
for part in vm kernel fs; do mount --bind -o ro proc/sys/$part proc/sys/$part; done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "proc/sys/${setting%=*}"
done

hostname "$(basename "$1")"
pivot_root . old
cd /
hash -r
umount -l /old
mount --make-rshared /

for service in /etc/services.d/*; do
  while :; do
    env -i PATH=/kubernetes/bin:/usr/sbin:/usr/bin sh "$service" || true
    sleep 2
  done >>"/var/log/${service##*/}.log" 2>&1 &
done
wait
