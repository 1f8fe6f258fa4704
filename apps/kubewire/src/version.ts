// The version that `kubewire --version` prints.

/** Must equal the version in package.json; a test compares them. */
export const version = '0.11.0'
