// Commands that people paste. Plain Node without dependencies.

import { existsSync } from 'node:fs'

/** @param {string} word */
export function quoteWord(word) {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}

/**
 * Runs a script as root. Node is named by its path, which sudo's PATH may lack.
 *
 * @param {readonly string[]} words
 */
export function nodeAsRoot(words) {
  const command = [process.execPath, ...words].map(quoteWord).join(' ')
  return existsSync('/usr/bin/sudo') ? `sudo ${command}` : `su -c ${quoteWord(command)}`
}
