export function missingPrograms(names: readonly string[]): string[]
export function missingIngressParts(): string[]
export function missingProxyParts(): string[]
