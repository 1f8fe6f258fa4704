// Stops with one line on a Node that is too old. It runs before any other file is parsed, so it uses no newer syntax.
{
  // A bundle may declare a `process` of its own, as RxJS does.
  const { process } = globalThis
  const [major, minor] = process.versions.node.split('.').map(Number)
  if (major < 26 || (major === 26 && minor < 9)) {
    console.error(
      `Kubewire needs Node 26.9 or later, but ${process.execPath} is ${process.version}. Install it from https://nodejs.org/en/download`,
    )
    process.exit(2)
  }
}
