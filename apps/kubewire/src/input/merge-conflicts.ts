// Reads the conflict markers that git leaves in a file, in the styles `merge`, `diff3` and `zdiff3`.

const conflict = /^<{7}(?: .*)?\r?\n([\s\S]*?)(?:^\|{7}[\s\S]*?)?^={7}\r?\n([\s\S]*?)^>{7}(?: .*)?(?:\r?\n|$)/gm

export const hasMergeConflict = (text: string): boolean => text.search(conflict) >= 0

/** Returns the text with every conflict resolved for the first side, and for the second. */
export function splitMergeConflicts(text: string): readonly [ours: string, theirs: string] {
  return [text.replaceAll(conflict, '$1'), text.replaceAll(conflict, '$2')]
}
