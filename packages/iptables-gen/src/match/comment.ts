// Prints and parses the iptables match `-m comment`, with which kube-proxy labels its rules.

import { forceQuotes } from '../words.ts'
import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m comment --comment TEXT`, which matches every packet. */
export interface CommentMatch {
  readonly kind: 'comment'
  readonly text: string
}

const bareText = /^[\w.:/-]+$/

export const comment: MatchDefinition<CommentMatch> = defineMatch<CommentMatch>({
  kind: 'comment',
  syntax: 'module',
  modules: ['comment'],
  options: { '--comment': 1 },
  print: ({ text }, { form }) => {
    // iptables-save quotes a comment with `/` or a space, and all of kube-proxy's comments contain one.
    // In iptables-restore input, kube-proxy omits the quotes around a single word, such as `shop/tea:http`.
    const needsQuotes = form === 'save' || !bareText.test(text)
    return `--comment ${needsQuotes ? forceQuotes(text) : text}`
  },
  parse: ([option]) => (option?.negated === false ? { kind: 'comment', text: option.values[0] ?? '' } : undefined),
  evaluate: () => true,
  describe: (match) => `"${match.text}"`,
})
