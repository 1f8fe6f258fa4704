// Small files in the shape of ingress-nginx's nginx.conf, written for these tests.

/** A location that leads to a backend, such as `shop-tea-80`. `more` are further directives. */
export function upstreamLocation(match: string, backend: string, more = ''): string {
  const flags = ['force_ssl_redirect', 'force_no_ssl_redirect', 'preserve_trailing_slash', 'use_port_in_redirects']
  return `location ${match} {
    ${flags.map((name) => `set $${name} "false";`).join('\n')}
    set $ssl_redirect "true";
    rewrite_by_lua_file /etc/nginx/lua/nginx/ngx_rewrite.lua;
    set $proxy_upstream_name "${backend}";
    set $pass_access_scheme $scheme;
    set $best_http_host $http_host;
    proxy_set_header Host $best_http_host;
    ${more}
    proxy_pass http://upstream_balancer;
  }\n`
}

/** A server block. */
export function upstreamServer(name: string, body: string): string {
  const isDefault = name === '_' ? ' default_server' : ''
  return `server {\nserver_name "${name}";\nlisten 80${isDefault};\nlisten 443${isDefault} ssl;\n${body}}\n`
}

/** A whole file with these servers after the default one. */
export function upstreamConfig(servers: string): string {
  const fallback = upstreamLocation('"/"', 'upstream-default-backend', 'set $ssl_redirect "false";')
  return `events {}\nhttp {\nupstream upstream_balancer { server 0.0.0.1; }\n${upstreamServer('_', fallback)}${servers}}\n`
}
