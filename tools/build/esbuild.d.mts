export const build: typeof import('esbuild').build
