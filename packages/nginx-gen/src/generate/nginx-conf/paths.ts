// The file and socket paths that the generated nginx.conf refers to. The Ingress controller (ingress-ts) passes its
// own; the defaults suit Debian's nginx package.

/**
 * The paths of the files and sockets that nginx.conf refers to, and other details of the machine that runs nginx. Paths
 * should be absolute.
 */
export interface ConfigPaths {
  /** The directory for the files that are generated along with nginx.conf, such as htpasswd files. */
  readonly filesDir: string
  /** The directory of the controller's Lua code. */
  readonly luaDir: string
  /** The directory of nginx's dynamic modules. */
  readonly modulesDir: string
  /** The file that maps file name extensions to MIME types. */
  readonly mimeTypes: string
  /** The file for the ID of the master process. */
  readonly pidFile: string
  /**
   * The Unix socket through which the controller sends data to nginx. Its directory must not be accessible to other
   * users.
   */
  readonly controlSocket: string
  /** A PEM file with the default certificate and its key. */
  readonly defaultCertificate: string
  /** The directory for buffered request bodies and responses, and for cached authentication responses. */
  readonly tempDir: string
  /** The directory for the Unix sockets that connect the stream servers of SSL passthrough. */
  readonly streamDir: string
  /**
   * The controller's njs (nginx JavaScript) script in `file`, and in `tables` the directory from which it reads
   * endpoints. Set only while SSL passthrough needs the script: for a headless Service, or to record open connections.
   */
  readonly streamScript?: { readonly file: string; readonly tables: string }
  /** Replaces the default access log. It is not used if the ConfigMap names another file. */
  readonly accessLog: string | undefined
  /** Replaces the default error log. It is not used if the ConfigMap names another file. */
  readonly errorLog: string | undefined
  /** A writable path that leads to standard output. It replaces `/dev/stdout` in log settings. */
  readonly stdout?: string
  /** Size overrides for Lua shared dictionaries whose data does not fit into the size from `lua-shared-dicts`. */
  readonly sharedDicts?: { readonly [name: string]: string }
  /** The user that the workers run as. `undefined` omits the `user` directive. */
  readonly user: string | undefined
  /** The addresses of the DNS servers that resolve the host names in `auth-url` and `mirror-target`. */
  readonly resolvers: readonly string[]
  /** The maximum number of requests that each worker records for metrics per second. 0 disables recording. */
  readonly maxMetricsBatch: number
}

/** The default paths of `renderConfig`, which `kubewire ingress render` also uses. They suit Debian's nginx package. */
export const defaultConfigPaths: ConfigPaths = {
  filesDir: '/etc/ingress-controller/files',
  luaDir: '/etc/ingress-controller/lua',
  modulesDir: '/usr/lib/nginx/modules',
  mimeTypes: '/etc/nginx/mime.types',
  pidFile: '/run/nginx.pid',
  controlSocket: '/run/ingress-controller/control/ctl.sock',
  defaultCertificate: '/etc/ingress-controller/ssl/default.pem',
  tempDir: '/tmp/nginx',
  streamDir: '/run/ingress-controller/stream',
  accessLog: undefined,
  errorLog: undefined,
  user: undefined,
  resolvers: [],
  maxMetricsBatch: 10000,
}
