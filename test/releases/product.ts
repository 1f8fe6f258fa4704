// What is compared. This file is bundled with the source of each version, so it may name only what all of them have.

export { createResolver } from '@kubewire/dns-core'
export { generateRules, parseSave, simulatePacket } from '@kubewire/iptables-gen'
export { parseCidr, parseIp } from '@kubewire/kube-model'
export { generateNginx, parseConfig, simulateRequest } from '@kubewire/nginx-gen'
export { loadCluster, matchers } from '@kubewire/testing'
export { runCli } from '../../apps/kubewire/src/run-cli.ts'
