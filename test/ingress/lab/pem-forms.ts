// PEM files in the forms that people save, and nginx's own verdict on them.

import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const editLines = (pem, start, count, ...added) =>
  pem
    .split('\n')
    .toSpliced(start, count, ...added)
    .join('\n')

/** Each form edits one block, which other blocks may precede and follow. */
export const pemForms = {
  intact: (pem) => pem,
  'no-final-newline': (pem) => pem.trim(),
  'cut-short': (pem) => pem.slice(0, 150),
  'lost-line': (pem) => editLines(pem, 2, 1),
  'lost-character': (pem) => pem.slice(0, 70) + pem.slice(71),
  'lost-begin': (pem) => editLines(pem, 0, 1),
  'lost-end': (pem) => editLines(pem, -2, 1),
  'lost-hyphen': (pem) => pem.replace(/-\n$/, '\n'),
  crlf: (pem) => pem.replaceAll('\n', '\r\n'),
  bom: (pem) => `\uFEFF${pem}`,
  comments: (pem) => `# Issuer\nBag Attributes\n    friendlyName: shop\n${pem}\nend of file\n`,
  'comment-inside': (pem) => editLines(pem, 2, 0, '# renewed'),
  'blank-first-line': (pem) => editLines(pem, 1, 0, ''),
  'blank-line': (pem) => editLines(pem, 2, 0, ''),
  'trailing-spaces': (pem) => pem.replaceAll('\n', ' \n'),
  'dos-end-of-file': (pem) => `${pem.trim()}\x1a\n`,
  'indented-body': (pem) => pem.replaceAll(/^(?=\w)/gm, '  '),
  unwrapped: (pem) => pem.replaceAll(/(?<!-)\n(?!-)/g, ''),
  'one-line': (pem) => `${pem.replaceAll('\n', ' ')}\n`,
}

export function createPki(dir: string) {
  const openssl = (args) => String(execFileSync('openssl', args.split(' '), { cwd: dir, stdio: 'pipe' }))
  const read = (name) => readFileSync(join(dir, name), 'utf8')
  return {
    issue(
      name,
      { by = '', key = 'ec -pkeyopt ec_paramgen_curve:P-256', digest = 'sha256', commonName = name, isCa = true } = {},
    ) {
      const subject = `-subj /CN=${commonName} -addext subjectAltName=DNS:*.victim.test${isCa ? '' : ' -addext basicConstraints=CA:FALSE'}`
      const issuer = by && ` -CA ${by}.crt -CAkey ${by}.key`
      openssl(`req -x509 -nodes -${digest} -newkey ${key} -keyout ${name}.key -out ${name}.crt ${subject}${issuer}`)
      return { cert: read(`${name}.crt`), key: read(`${name}.key`) }
    },
    crl(by) {
      writeFileSync(join(dir, 'index'), '')
      writeFileSync(join(dir, 'ca.cnf'), '[ca]\ndefault_ca=own\n[own]\ndatabase=index\n')
      return openssl(`ca -gencrl -config ca.cnf -md sha256 -crldays 1 -cert ${by}.crt -keyfile ${by}.key`)
    },
    dhParameters: (group) => openssl(`genpkey -genparam -algorithm DH -pkeyopt group:${group}`),
    /** Runs `nginx -t` on a server with these directives, each of which names a file with the given content. */
    nginxLoads(files) {
      const directives = Object.entries(files).map(([directive, content]) => {
        writeFileSync(join(dir, directive), content)
        return `${directive} ${directive};`
      })
      const server = `listen unix:${dir}/socket ssl; ${directives.join(' ')}`
      writeFileSync(join(dir, 'nginx.conf'), `pid pid; events {} http { access_log off; server { ${server} } }`)
      return spawnSync('nginx', ['-t', '-e', 'stderr', '-p', dir, '-c', 'nginx.conf']).status === 0
    },
  }
}
