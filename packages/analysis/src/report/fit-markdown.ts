// Shortens Markdown for a comment on GitHub, which is rejected if it exceeds 65,536 characters.

/** The bytes for the main part of a report. The rest of the limit is for its shorter parts. */
export const summaryBytes: number = 48 * 1024
/** The bytes for each shorter part. */
export const summaryNoteBytes: number = 6 * 1024

/** Returns the leading lines that fit into `maxBytes` of UTF-8. A last paragraph counts the omitted lines. */
export function fitMarkdown(markdown: string, maxBytes: number): string {
  const { read } = new TextEncoder().encodeInto(markdown, new Uint8Array(maxBytes))
  if (read === markdown.length) return markdown
  const end = markdown.lastIndexOf('\n', read - 1) + 1
  const omitted = markdown.slice(end).match(/.+/g)?.length ?? 0
  return `${markdown.slice(0, end)}\n**Lines omitted for GitHub's size limit: ${omitted}.** \`-o json\` prints everything.\n`
}
