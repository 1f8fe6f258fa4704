packages:
  - packages/*
  - apps/*
  - examples/*
  - test
  - bench
  - tools
  - tools/typedoc
catalogMode: strict
engineStrict: true
strictDepBuilds: true
allowBuilds: { esbuild: false, koffi: false, protobufjs: false }
minimumReleaseAge: 1440
catalog:
  typescript: 7.1.2
  "@types/node": 20.19.43
  vitest: 4.1.12
  "@vitest/coverage-v8": 4.1.12
  fast-check: 4.11.0
  tinybench: 6.2.5
  "@biomejs/biome": 2.6.13
  knip: 6.63.0
  publint: 0.3.25
  "@arethetypeswrong/core": 0.18.5
  "@microsoft/api-extractor": 7.61.3
  typedoc: 0.28.20
  esbuild: 0.28.2
  tsx: 4.23.18
  "@kubernetes/client-node": 1.4.0
  dns-packet: 5.6.1
  "@types/dns-packet": 5.6.5
  ip-address: 10.7.9
  "@noble/hashes": 2.5.1
  re2js: 2.14.0
  rxjs: 7.8.2
  socks: 2.8.11
  bcryptjs: 3.0.3
  valibot: 1.6.0
  ignore: 7.0.21
  "@valibot/to-json-schema": 1.8.1
  "@dagrejs/dagre": 3.1.5
  js-yaml: 4.3.2
  # TypeScript 5 loads it in every project that installs the informer. Later versions do not compile with @types/node 14.
  "@types/ws": 8.5.4
  "@types/js-yaml": 4.0.9
  yaml: 2.9.1
  prom-client: 15.1.3
  selfsigned: 5.5.0
  "@opentelemetry/api": 1.9.0
  "@opentelemetry/exporter-trace-otlp-grpc": 0.223.3
  "@opentelemetry/resources": 2.12.2
  nginx-conf: 2.1.0
  protobufjs: 8.8.1
  koffi: 3.5.1
  undici: 7.30.2
  playwright-core: 1.66.1
  buffer: 6.0.3
# typedoc and the check of released names need a compiler with a JavaScript API, which 7 does not have.
catalogs:
  typedoc:
    typescript: 6.0.3
