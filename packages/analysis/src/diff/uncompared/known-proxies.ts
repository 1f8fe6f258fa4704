// Patterns that recognize proxies, tunnels, meshes and network plugins. Their configuration can expose or protect other
// workloads, so `diff` flags changes to it.

/** Matches the name or image of such a product. */
export const proxyNamePattern: RegExp =
  /traefik|cloudflare|tunnel|envoy|haproxy|istio|linkerd|oauth2?-proxy|authelia|cilium|calico|metallb|kong|caddy|contour|tailscale|ingress|rbac-proxy/

/** Matches a line that is typical of the configuration of nginx, Apache, Caddy, HAProxy, Envoy or oauth2-proxy. */
export const proxyDirectivePattern: RegExp =
  /^[ \t]*(?:server[ \t]*\{|location [^\n{]*\{|(?:allow|deny) (?:all|[\d.:a-f/]+);|(?:proxy_pass|auth_basic|auth_request|ProxyPass|reverse_proxy|forward_auth|basic_?auth|use_backend|default_backend|http-request) |<(?:VirtualHost|Location|Directory) |(?:filter_chains|virtual_hosts):|(?:skip_auth_\w+|email_domains) *=)/m
