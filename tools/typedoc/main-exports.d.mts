export function mainExports(folder: string): Set<string>
