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
  place: 'module',
  modules: ['comment'],
  options: { '--comment': 1 },
  // iptables-save quotes a comment with `/` or a space, as all of kube-proxy's have.
  // kube-proxy itself omits the quotes around a single word, such as `shop/tea:http`.
  print: ({ text }, { form }) => `--comment ${form === 'save' || !bareText.test(text) ? forceQuotes(text) : text}`,
  parse: ([option]) => (option?.negated === false ? { kind: 'comment', text: option.values[0] ?? '' } : undefined),
  holds: () => true,
  describe: (match) => `"${match.text}"`,
})
