// Kubeconfigs and environments, each with the user that it signs in as or with the error. logins.kernel.ts holds kubectl
// to the same table. By default a case is ~/.kube/config with the cluster's intermediate CA and the token of "ann".
// `<name>` is the address of a front in login-lab.ts. `kubectl` marks a deliberate difference.

import { keyPair, kubeconfigWith } from '../../harness/cluster-pki.ts'
import { idToken } from './login-lab.ts'

const ca = keyPair('ca').cert
const alice = keyPair('alice')
const trusting = (...names) => ({
  'certificate-authority-data': btoa(names.map((name) => keyPair(name).cert).join('')),
})
const noCa = { 'certificate-authority-data': undefined }
const insecure = { ...noCa, 'insecure-skip-tls-verify': true }
const certificate = { 'client-certificate-data': btoa(alice.cert), 'client-key-data': btoa(alice.key) }
const pluginCertificate = { clientCertificateData: alice.cert, clientKeyData: alice.key }
const systemCa = { SSL_CERT_FILE: '<home>/account/ca.crt' }
const untrusted = /unable to (?:verify|get)/
const version = (name) => `client.authentication.k8s.io/${name}`

const through = (proxy, more = {}) => ({
  cluster: { server: 'https://api.invalid', 'proxy-url': proxy, ...more },
  tunnel: 'api.invalid:443',
})

const oidc = (token) => ({
  'auth-provider': {
    name: 'oidc',
    config: { 'id-token': token, 'client-id': 'a', 'idp-issuer-url': 'https://<server>' },
  },
})

/** A mock credential plugin, which fails unless the shell command `first` succeeds. */
function plugin(exec = {}, { status = { token: 't-plugin' }, first = 'true', output = {}, user = {} } = {}) {
  const full = { apiVersion: version('v1beta1'), command: '<home>/plugin', ...exec }
  const credential = JSON.stringify({ apiVersion: full.apiVersion, kind: 'ExecCredential', status, ...output })
  return {
    user: { exec: full, ...user },
    files: { plugin: `#!/bin/sh\n${first} || exit 3\nprintf %s '${credential}'` },
  }
}
const infoHas = (...texts) => texts.map((text) => `echo "$KUBERNETES_EXEC_INFO" | grep -qF '${text}'`).join(' && ')
const expiring = { token: 't-plugin', expirationTimestamp: '2099-01-01T00:00:00Z' }

/** The YAML that installers write, with their names for the cluster, the user and the context. */
function installed([cluster, user, context], credentials, namespace = 'null') {
  const fields = Object.entries(credentials).map(([name, value]) => `    ${name}: ${value}`)
  const text = `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${btoa(ca)}
    server: https://<server>
  name: ${cluster}
contexts:
- context:
    cluster: ${cluster}
    namespace: ${namespace}
    user: ${user}
  name: ${context}
current-context: ${context}
kind: Config
preferences: {}
users:
- name: ${user}
  user:
${fields.join('\n')}`
  return { files: { '.kube/config': text } }
}

/** These also run with the file loaded into a `KubeConfig` of client-node. */
export const commonCases = [
  ['kubeadm', installed(['kubernetes', 'kubernetes-admin', 'kubernetes-admin@kubernetes'], certificate), 'alice'],
  [
    "kubeadm's kubelet, with certificate and key in one file",
    {
      user: { 'client-certificate': '<home>/current.pem', 'client-key': '../current.pem' },
      files: { 'current.pem': alice.cert + alice.key },
    },
    'alice',
  ],
  [
    'k3s, with a client chain',
    installed(['default', 'default', 'default'], { ...certificate, 'client-certificate-data': btoa(alice.cert + ca) }),
    'alice',
  ],
  [
    'RKE2, with files',
    {
      cluster: { ...noCa, 'certificate-authority': '../account/ca.crt' },
      user: { 'client-certificate': '../crt', 'client-key': '../key' },
      files: { crt: alice.cert, key: alice.key },
    },
    'alice',
  ],
  ['Talos', installed(['talos', 'admin@talos', 'admin@talos'], certificate, 'default'), 'alice'],
  [
    'kOps',
    {
      ...plugin({ args: ['helpers', 'kubectl-auth'], env: null }, { status: pluginCertificate }),
      cluster: { 'tls-server-name': 'api.invalid' },
    },
    'alice',
  ],
  [
    'OpenShift',
    installed(
      ['api-test:6443', 'developer/api-test:6443', 'shop/api-test:6443/developer'],
      { token: 'sha256~abc' },
      'shop',
    ),
    'developer',
  ],
  [
    'Rancher, with a path and HTTP/1.1',
    { cluster: { server: 'https://<rancher>/k8s/clusters/c-m-1' }, user: { token: 'kubeconfig-u-1:abc' } },
    'rancher',
  ],
  [
    'Teleport, which routes by SNI',
    {
      ...plugin(
        { args: ['kube', 'credentials'], provideClusterInfo: false },
        { status: { ...expiring, ...pluginCertificate } },
      ),
      cluster: {
        server: 'https://<teleport>',
        'tls-server-name': 'api.invalid',
        extensions: [{ name: 'teleport.kube.name', extension: 'test' }],
      },
    },
    'plugin',
  ],
  [
    'EKS',
    plugin(
      { args: ['eks', 'get-token'], env: [{ name: 'AWS_PROFILE', value: 'test' }] },
      {
        status: expiring,
        first: `[ "$AWS_PROFILE $*" = "test eks get-token" ] && ${infoHas('v1beta1', '"interactive":false', '"kind":"ExecCredential"')}`,
        output: { spec: {} },
      },
    ),
    'plugin',
  ],
  [
    'GKE',
    plugin(
      { args: null, installHint: 'Install the plugin', provideClusterInfo: true },
      { status: expiring, first: infoHas('"server":"https://<server>"', btoa(ca)) },
    ),
    'plugin',
  ],
  [
    'AKS with kubelogin',
    plugin(
      { command: 'sh', args: ['<home>/plugin', 'get-token'], env: null, interactiveMode: 'IfAvailable' },
      { first: `! ${infoHas('"server"')}` },
    ),
    'plugin',
  ],
  [
    'AKS with a local account',
    installed(['aks', 'clusterUser_rg_aks', 'aks'], { ...certificate, token: 't-ann' }),
    'alice',
  ],

  ['an intermediate CA', {}, 'ann'],
  ['the whole chain', { cluster: trusting('root', 'ca') }, 'ann'],
  ["the server's own certificate", { cluster: trusting('server') }, 'ann'],
  ['the root without the intermediate', { cluster: trusting('root') }, untrusted],
  [
    "another cluster's CA, although the system trusts this one",
    { cluster: trusting('sibling'), env: systemCa },
    untrusted,
  ],
  ['a CA that is not PEM', { cluster: { 'certificate-authority-data': btoa('text') }, env: systemCa }, untrusted],
  ['a missing CA file', { cluster: { ...noCa, 'certificate-authority': 'none' }, env: systemCa }, /ENOENT/],
  ['no CA', { cluster: noCa }, untrusted],
  ["a CA in the system's bundle", { cluster: noCa, env: systemCa }, 'ann'],
  ["a CA in the system's directories", { cluster: noCa, env: { SSL_CERT_DIR: '<home>/none:<home>/account' } }, 'ann'],
  ['no verification', { cluster: insecure }, 'ann'],
  ['a wrong server name', { cluster: { 'tls-server-name': 'other.invalid' } }, /not other.invalid/],
  ['an address as server name', { cluster: { 'tls-server-name': '192.0.2.1' } }, 'ann'],
  ['a wrong address as server name', { cluster: { 'tls-server-name': '192.0.2.2' } }, /not 192.0.2.2/],
  [
    'a server name with a final dot',
    { cluster: { server: 'https://<teleport>', 'tls-server-name': 'api.invalid.' } },
    'ann',
  ],
  [
    'a name in the Common Name alone',
    { cluster: { server: 'https://<commonName>', 'tls-server-name': 'localhost' } },
    /no name/,
  ],

  ['a final slash', { cluster: { server: 'https://<server>/' } }, 'ann'],
  ['a scheme in capitals', { cluster: { server: 'HTTPS://<server>' } }, 'ann'],
  [
    'kubectl proxy, which gets no token',
    { cluster: { server: 'http://<kubectlProxy>', 'insecure-skip-tls-verify': true } },
    'admin',
  ],
  ['host:port', { cluster: { server: '<kubectlProxy>' }, user: { as: 'eve' } }, 'eve'],
  ['compression', { cluster: { server: 'https://<onlyGzip>' } }, 'ann'],
  ['DISABLE_HTTP2', { env: { DISABLE_HTTP2: '1' }, user: certificate }, 'alice'],
  ['a redirect on the same host', { cluster: { server: 'https://<redirect>' } }, 'ann'],
  ['a redirect to another host', { cluster: { server: 'https://<redirectAway>' }, kubectl: 'ann' }, /another host/],
  ['a redirect to plain HTTP', { cluster: { server: 'https://<redirectToPlain>' }, kubectl: 'ann' }, /without TLS/],

  ['an HTTP proxy', { ...through('http://<http>'), user: certificate }, 'alice'],
  ["an HTTPS proxy with the cluster's CA", through('https://<https>'), 'ann'],
  ["an HTTPS proxy with the system's CA", { ...through('https://<https>', noCa), env: systemCa }, 'ann'],
  ['an HTTPS proxy and HTTP/1.1', { ...through('https://<https>'), env: { DISABLE_HTTP2: '1' } }, 'ann'],
  ['a proxy password', through('http://me:p%40ss@<httpLogin>'), 'ann'],
  ['a wrong proxy password', through('http://me:no@<httpLogin>'), /407/],
  ['SOCKS5, which resolves the name', through('socks5://<socks>'), 'ann'],
  ['a SOCKS5 password', through('socks5://me:p%40ss@<socksLogin>'), 'ann'],
  ['a wrong SOCKS5 password', through('socks5://me:no@<socksLogin>'), /the proxy/],
  [
    'plain HTTP through SOCKS5',
    { ...through('socks5://<socksToPlain>', { server: 'http://api.invalid' }), tunnel: 'api.invalid:80' },
    'admin',
  ],
  [
    'plain HTTP through HTTP_PROXY',
    { cluster: { server: 'http://api.invalid' }, env: { HTTP_PROXY: '<forwardProxy>' } },
    'admin',
  ],
  [
    'a proxy and an IPv6 server',
    { ...through('http://<http>', { server: 'https://[2001:db8::1]:6443' }), tunnel: '[2001:db8::1]:6443' },
    'ann',
  ],
  ['a proxy and the wrong CA', through('http://<http>', trusting('sibling')), untrusted],
  ['a proxy and a wrong server name', through('http://<http>', { 'tls-server-name': 'other.invalid' }), /not other/],
  ['a proxy and no verification', through('http://<http>', insecure), 'ann'],
  [
    "HTTPS_PROXY and the system's CA",
    { ...through(undefined, noCa), env: { ...systemCa, HTTPS_PROXY: '<http>' } },
    'ann',
  ],
  ['HTTPS_PROXY and a server on loopback', { env: { HTTPS_PROXY: '<http>' } }, 'ann'],
  [
    'proxy-url before the environment',
    { ...through('http://<http>'), env: { HTTPS_PROXY: '<httpLogin>', NO_PROXY: '*' } },
    'ann',
  ],
  ['a proxy of an unknown kind', { cluster: { 'proxy-url': 'ftp://<http>' } }, /proxy.* not a valid/],

  ['a wrong token', { user: { token: 'wrong' } }, /401/],
  ['a password', { cluster: { server: 'https://<basic>' }, user: { username: 'ann', password: 'p:w' } }, 'ann'],
  ['impersonation of a name that is not ASCII', { user: { token: 't-ann', as: 'zoë-李' } }, 'zoë-李'],
  ['impersonation of a name with a line break', { user: { token: 't-ann', as: 'a\nb' } }, /Invalid character/],
  [
    'a key of another certificate',
    { user: { ...certificate, 'client-key-data': btoa(keyPair('bob').key) } },
    /mismatch/,
  ],
  ['an OIDC provider', { user: oidc(idToken) }, 'oidc'],
  ['an OIDC provider and a token', { user: { ...oidc(idToken), token: 't-ann' } }, 'ann'],
  [
    'an expired ID token',
    { user: oidc(`e30.${Buffer.from('{"exp":1}').toString('base64url')}.e30`) },
    /has expired|gave no token/,
  ],
  ['a chosen context', { config: { 'current-context': 'other' }, options: { context: 'main' } }, 'ann'],
  [
    'a mistyped context in a Pod',
    { inPod: true, options: { context: 'stagin' } },
    /"stagin" does not exist|current cluster/,
  ],

  ['a plugin of v1', plugin({ apiVersion: version('v1'), interactiveMode: 'Never' }), 'plugin'],
  [
    'a plugin of v1 without interactiveMode',
    { ...plugin({ apiVersion: version('v1') }), kubectl: /interactiveMode/ },
    'plugin',
  ],
  [
    'a plugin without apiVersion',
    { ...plugin({ apiVersion: undefined }, { first: infoHas(version('v1')) }), kubectl: /apiVersion/ },
    'plugin',
  ],
  ['a plugin and a token', plugin({}, { user: { token: 't-ann' } }), 'ann'],
  ['a plugin and a certificate', plugin({}, { first: 'false', user: certificate }), 'alice'],
  ['a plugin that fails', plugin({}, { first: 'false' }), /ended with 3/],
  [
    'a plugin that is not installed',
    plugin({ command: 'no-such-plugin', installHint: 'Ask your admin' }),
    /Ask your admin/,
  ],
  ['a plugin that needs a terminal', plugin({ interactiveMode: 'Always' }), /needs a terminal/],
  ['a plugin that prints nothing', plugin({}, { first: 'exit 0' }), /valid JSON/],
  ['a plugin that answers in another version', plugin({}, { output: { apiVersion: version('v1') } }), /asks for/],
  [
    'a plugin that returns no key',
    plugin({}, { status: { token: 't-plugin', clientCertificateData: alice.cert } }),
    /only one/,
  ],
  ['a plugin that returns a number', plugin({}, { status: { token: 7 } }), /status.token: expected a string/],
  ['a plugin with a wrong expiry', plugin({}, { status: { ...expiring, expirationTimestamp: 'soon' } }), /a timestamp/],
]

const noContext = { 'current-context': undefined }
const twice = [
  { name: 'u', user: { token: 't-ann' } },
  { name: 'u', user: { token: 't-pod' } },
]
const withToken = (more) => ({ user: { token: 't-ann', ...more } })

/** How files are found, decoded and checked. With a `KubeConfig`, client-node has done that by its own rules. */
export const fileCases = [
  [
    'Typhoon, whose context has no name',
    { config: { ...noContext, contexts: [{ context: { cluster: 'c', user: 'u' } }] } },
    'ann',
  ],
  [
    "kubeadm's kube-proxy",
    {
      cluster: { ...noCa, 'certificate-authority': '<home>/account/ca.crt' },
      user: { tokenFile: '<home>/account/token' },
    },
    'pod',
  ],
  ['a token and a token file', withToken({ tokenFile: '../account/token' }), 'pod'],
  ['a token and a missing token file', withToken({ tokenFile: 'none' }), 'ann'],
  ['an empty token file', { user: { tokenFile: '../empty' }, files: { empty: '\n' } }, /is empty/],
  [
    'impersonation of groups',
    withToken({ as: 'eve', 'as-groups': ['a', 'b'], 'as-uid': '7', 'as-user-extra': { 'example.org/(a)': ['b'] } }),
    'eve a b',
  ],
  ['disable-compression', { cluster: { server: 'https://<noGzip>', 'disable-compression': true } }, 'ann'],
  [
    'a relative plugin with a configuration',
    {
      ...plugin({ command: '../plugin', provideClusterInfo: true }, { first: infoHas('"config":{"a":1}', btoa(ca)) }),
      cluster: {
        ...noCa,
        'certificate-authority': '../account/ca.crt',
        extensions: [
          { name: 'other', extension: {} },
          { name: version('exec'), extension: { a: 1 } },
        ],
      },
    },
    'plugin',
  ],
  [
    'merged files',
    {
      config: { users: null },
      files: { empty: '', 'account/config': kubeconfigWith({ server: 'https://<noGzip>' }, { tokenFile: 'token' }) },
      env: { KUBECONFIG: '<home>/none::<home>/empty:<home>/.kube/config:<home>/account/config' },
    },
    'pod',
  ],
  [
    'a path before KUBECONFIG',
    { at: 'mine', options: { path: '<home>/mine' }, env: { KUBECONFIG: '<home>/none' } },
    'ann',
  ],
  [
    'unknown fields and nulls',
    { cluster: { colour: 1, 'proxy-url': null }, config: { apiVersion: undefined, kind: undefined } },
    'ann',
  ],
  ['base64 in lines', { cluster: { 'certificate-authority-data': `${btoa(ca).replace(/.{64}/g, '$&\n')}\n` } }, 'ann'],

  ['a Pod', { inPod: true, at: 'unused' }, 'pod'],
  ['a Pod with a kubeconfig', { inPod: true }, 'ann'],
  ['a Pod whose KUBECONFIG is missing', { inPod: true, env: { KUBECONFIG: '<home>/none' } }, 'pod'],
  ['a Pod whose kubeconfig selects no context', { inPod: true, config: noContext }, 'pod'],
  [
    'a Pod without ca.crt',
    { inPod: true, at: 'unused', files: { 'account/ca.crt': undefined, ca }, env: { SSL_CERT_FILE: '<home>/ca' } },
    'pod',
  ],
  ['a Pod and a missing path', { inPod: true, options: { path: '<home>/none' } }, /no kubeconfig found/],
  [
    'a Pod and a context without any kubeconfig',
    { inPod: true, at: 'unused', options: { context: 'main' } },
    /no kubeconfig found/,
  ],
  [
    'a Pod and a mistyped current-context',
    { inPod: true, config: { 'current-context': 'stagin' } },
    /"stagin" does not exist/,
  ],
  ['a Pod and a broken kubeconfig', { inPod: true, files: { '.kube/config': 'a: [' } }, /expected YAML/],
  ['a Pod and a directory as kubeconfig', { inPod: true, at: '.kube/config/inner' }, /cannot read/],
  [
    'a Pod and a context without its cluster',
    { inPod: true, config: { clusters: [] }, kubectl: 'pod' },
    /"c" has no server/,
  ],
  ['a Pod and a server alone', { inPod: true, at: 'unused', options: { server: 'http://<kubectlProxy>' } }, 'admin'],

  [
    'insecure-skip-tls-verify in quotes',
    { cluster: { 'insecure-skip-tls-verify': 'false' } },
    /clusters\[0\].cluster.insecure-skip-tls-verify: expected true or false/,
  ],
  ['a number as token', { user: { token: 12345 } }, /users\[0\].user.token: expected a string$/],
  ['a list as user', { user: [] }, /user: expected a mapping/],
  ['a mapping as users', { config: { users: {} } }, /users: expected a list/],
  ['a string as groups', withToken({ as: 'eve', 'as-groups': 'a' }), /as-groups: expected a list/],
  [
    'a number as namespace',
    { config: { contexts: [{ name: 'main', context: { cluster: 'c', user: 'u', namespace: 1 } }] } },
    /namespace: expected/,
  ],
  ['a number among the arguments', plugin({ args: [1] }), /exec.args\[0\]: expected/],
  ['a boolean in the environment', plugin({ env: [{ name: 'A', value: true }] }), /env\[0\].value: expected/],
  ['PEM instead of base64', { cluster: { 'certificate-authority-data': ca } }, /expected base64/],
  ['another kind', { config: { kind: 'Secret' } }, /kind: expected Config/],
  ['a name that is used twice', { config: { users: twice } }, /users: the name "u"/],
  ['a server that is not a URL', { cluster: { server: 'https://a b' } }, /server is not a valid/],
  ['a server of another protocol', { cluster: { server: 'ftp://<server>' } }, /server is not a valid/],
  ['a CA and no verification', { cluster: { 'insecure-skip-tls-verify': true } }, /cannot be combined/],
  [
    'a CA as file and as data',
    { cluster: { 'certificate-authority': '../account/ca.crt' } },
    /only one of certificate-authority/,
  ],
  [
    'a certificate as file and as data',
    { user: { ...certificate, 'client-certificate': '../account/ca.crt' } },
    /only one of client-certificate/,
  ],
  [
    'a key as file and as data',
    { user: { ...certificate, 'client-key': '../account/ca.crt' } },
    /only one of client-key/,
  ],
  ['a certificate without a key', withToken({ 'client-certificate-data': btoa(alice.cert) }), /needs client-key/],
  ['a token and a username', withToken({ username: 'a' }), /token and username/],
  ['a token and a password', withToken({ password: 'a' }), /token and password/],
  ['a token file and a username', { user: { tokenFile: '../account/token', username: 'a' } }, /tokenFile and username/],
  ['as-groups without a user', withToken({ 'as-groups': ['a'] }), /need a user/],
  ['as-uid without a user', withToken({ 'as-uid': '7' }), /need a user/],
  ['as-user-extra without a user', withToken({ 'as-user-extra': { a: ['b'] } }), /need a user/],
  ['a plugin and a provider', plugin({}, { user: { 'auth-provider': { name: 'oidc' } } }), /exec and auth-provider/],
  ['the provider gcp', { user: { 'auth-provider': { name: 'gcp', config: { 'access-token': 't-ann' } } } }, /"gcp"/],
  ['an unknown provider and a token', withToken({ 'auth-provider': { name: 'other' } }), /"other" is not supported/],
  [
    'an unknown provider over plain HTTP',
    { cluster: { server: 'http://<kubectlProxy>' }, user: { 'auth-provider': { name: 'other' } } },
    'admin',
  ],
  [
    'an unknown provider of another user',
    {
      config: {
        users: [
          ...kubeconfigWith({}, { token: 't-ann' }).users,
          { name: 'old', user: { 'auth-provider': { name: 'gcp' } } },
        ],
      },
    },
    'ann',
  ],
  [
    "client-node's provider for a token file",
    {
      user: { 'auth-provider': { name: 'tokenFile', config: { tokenFile: '<home>/account/token' } } },
      kubectl: /no Auth Provider/,
    },
    'pod',
  ],
  ['a plugin without a command', plugin({ command: undefined }), /exec.command/],
  ['a plugin of v1alpha1', plugin({ apiVersion: version('v1alpha1') }), /exec.apiVersion/],
  ['a mistyped interactiveMode', plugin({ interactiveMode: 'never' }), /exec.interactiveMode/],
  ['a variable without a name', plugin({ env: [{ name: 'A' }, { value: 'a' }] }), /exec.env/],
]
