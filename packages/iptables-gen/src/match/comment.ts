// Prints and parses the iptables match `-m comment`, with which kube-proxy labels its rules.

import { forceQuotes } from '../words.ts'
import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m comment --comment TEXT`, which matches every packet. */
export interface CommentMatch {
  readonly kind: 'comment'
  readonly text: string
}

const unquotedCommentPattern = /^[\w.:/-]+$/

export const commentDefinition: MatchDefinition<CommentMatch> = defineMatch<CommentMatch>({
  kind: 'comment',
  syntax: 'module',
  modules: ['comment'],
  valueCountByOption: { '--comment': 1 },
  print: ({ text }, { form }) => {
    // The `save` form imitates iptables-save, which quotes a comment that contains `/` or a space. All of kube-proxy's
    // comments do, so this form always quotes. The `restore` form imitates kube-proxy's input to iptables-restore,
    // which has no quotes around a single word, such as `shop/tea:http`.
    const needsQuotes = form === 'save' || !unquotedCommentPattern.test(text)
    return `--comment ${needsQuotes ? forceQuotes(text) : text}`
  },
  // A missing or negated option (`! --comment`) is not supported.
  parse: ([option]) => (option?.negated === false ? { kind: 'comment', text: option.values[0] ?? '' } : undefined),
  evaluate: () => true,
  describe: (match) => `"${match.text}"`,
})
