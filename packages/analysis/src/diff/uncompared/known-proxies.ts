// How to recognise a product that publishes or guards others.

/** A part of its name or image. */
export const proxies: RegExp =
  /traefik|cloudflare|tunnel|envoy|haproxy|istio|linkerd|oauth2?-proxy|authelia|cilium|calico|metallb|kong|caddy|contour|tailscale|ingress|rbac-proxy/

/** A line that is typical of the configuration of nginx, Apache, Caddy, HAProxy, Envoy or oauth2-proxy. */
export const proxyDirective: RegExp =
  /^[ \t]*(?:server[ \t]*\{|location [^\n{]*\{|(?:allow|deny) (?:all|[\d.:a-f/]+);|(?:proxy_pass|auth_basic|auth_request|ProxyPass|reverse_proxy|forward_auth|basic_?auth|use_backend|default_backend|http-request) |<(?:VirtualHost|Location|Directory) |(?:filter_chains|virtual_hosts):|(?:skip_auth_\w+|email_domains) *=)/m
