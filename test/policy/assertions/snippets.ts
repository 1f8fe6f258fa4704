// Snippets that nginx accepts, in any combination of one for each context.

import { denyingFile, mirrorUrl } from './mocks.ts'

const anywhere = [
  'more_clear_headers X-Frame-Options;',
  'more_clear_headers "X-F*";',
  'more_clear_headers Strict-Transport-Security;',
  'more_set_headers "X-Frame-Options";',
  'more_set_headers "X-Frame-Options: SAMEORIGIN";',
  'more_set_headers -s "403 404" "X-Test: error";',
  'more_set_headers -t text/css "X-Test: css";',
  'more_set_headers "X-Test: $msec";',
  'add_header X-Test added; more_clear_headers X-Test;',
  'add_header X-Frame-Options SAMEORIGIN always;',
  'add_header X-Test $http_User_Agent;',
  'more_clear_input_headers X-Beta;',
  'more_clear_input_headers Authorization;',
  'more_set_input_headers "X-Test: input";',
  'proxy_set_header X-Test $request_time;',
  'proxy_set_header X-Real-IP "";',
  'proxy_set_header X-Forwarded-Proto https;',
  'proxy_hide_header X-Frame-Options;',
  'deny 198.51.100.7;',
  'error_page 403 =301 http://elsewhere.test/;',
  'error_page 401 403 503 http://elsewhere.test/;',
  'error_page 403 /api/page;',
]
const rewrites = [
  'return 403;',
  'if ($request_method = POST) { return 403 "no"; }',
  'if ($http_user_agent ~* crawler) { return 404; }',
  'if ($pid) { return 403; }',
  'if (-d /) { return 503; }',
  'if ($arg_q) { set $flag 1; } if ($flag) { return 410; }',
  'if ($pid) { set $flag 1; } if ($flag) { return 410; }',
  'valid_referers none; if ($invalid_referer) { return 403; }',
  'valid_referers blocked *.test; if ($invalid_referer) { return 403; }',
  'if ($request_filename ~* /admin) { return 404; }',
  'if ($ssl_protocol = "") { return 426; }',
  'set_escape_uri $next $request_uri; return 302 http://elsewhere.test/?next=$next;',
  'rewrite ^/x$ http://elsewhere.test/ permanent;',
  'set $args "a=b";',
]

export const locationSnippets = [
  ...anywhere,
  ...rewrites,
  'limit_except GET { deny all; }',
  'expires 1h;',
  'internal;',
  'try_files /absent =404;',
  'proxy_pass_request_headers off;',
  'rewrite ^/api/(.*) /$1 break;',
  'if ($pid) { more_clear_headers X-Frame-Options; }',
  `if ($arg_q) { proxy_pass ${mirrorUrl}; }`,
]

export const serverSnippets = [
  ...anywhere,
  ...rewrites,
  'error_page 403 =503 @page; location @page { return 200 later; }',
  'error_page 403 503 @other; location @other { return 404; }',
  'error_page 418 = @jump; if ($arg_q) { return 418; } location @jump { return 302 http://elsewhere.test/; }',
  'location ~ ^/api/admin { deny all; }',
  'location ~ ^/x { empty_gif; }',
  'set_real_ip_from 198.51.100.0/25;',
]

/** Only the ConfigMap may have these. */
export const privilegedSnippets = [
  `include ${denyingFile};`,
  'access_by_lua_block { if ngx.var.arg_q then ngx.exit(403) end }',
  'access_by_lua_block { ngx.req.set_header("X-Test", "lua") }',
  'header_filter_by_lua_block { ngx.header["X-Frame-Options"] = nil }',
  'header_filter_by_lua_block { if ngx.var.arg_q then ngx.status = 500 end }',
]

export const httpSnippets = [...anywhere, ...privilegedSnippets]
