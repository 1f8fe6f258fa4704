export function unpackPackages(
  directory: string,
  selection: { release: string; packages: readonly string[]; architecture?: string },
): void
