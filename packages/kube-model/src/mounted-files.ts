// Resolves the `import` of a Corefile among the keys of ConfigMaps, as they are mounted in CoreDNS's Pod.

/** Returns the files that match the glob. `files` has their contents by absolute path. */
export function findImportedFiles(
  files: { readonly [path: string]: string },
  pattern: string,
  importingFile: string,
): { readonly file: string; readonly text: string }[] {
  const directory = importingFile.startsWith('/etc/coredns/') ? importingFile.replace(/[^/]*$/, '') : '/etc/coredns/'
  const path = pattern.startsWith('/') ? pattern : directory + pattern.replace(/^\.\//, '')
  // CoreDNS allows only one `?` and one `*`.
  const escaped = path.replaceAll(/[^\w*?]/g, '\\$&')
  const glob = new RegExp(`^${escaped.replace('?', '[^/]').replace('*', '[^/]*')}$`)
  return Object.entries(files).flatMap(([file, text]) => (glob.test(file) ? { file, text } : []))
}
