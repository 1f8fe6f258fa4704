// The syntax of the `http` directives of nginx 1.22 and its Lua module that appear only in snippets: raw configuration
// that users supply, as in the `configuration-snippet` annotation. They extend the table in directive-table.ts.
//
// Each key is the syntax that the listed directives share. It has up to three parts:
// - the allowed contexts: `H` http, `S` server, `L` location, `J` `if` in a server, `I` `if` in a location, `U`
//   upstream;
// - the number of arguments: `1-2` is one or two, `1-` is one or more, and `flag` is a single `on` or `off`;
// - `{`, if the directive takes a block.
//
// For example, `HS 1` means that the directive is allowed in `http` and `server`, and takes one argument.

const namesByRule: { readonly [rule: string]: string } = {
  'H 0 {': 'ssl_session_fetch_by_lua_block ssl_session_store_by_lua_block',
  'H 1': `exit_worker_by_lua_file http2_recv_buffer_size init_by_lua init_by_lua_file init_worker_by_lua
    init_worker_by_lua_file lua_malloc_trim lua_max_pending_timers lua_max_running_timers
    lua_regex_match_limit lua_thread_cache_max_entries lua_worker_thread_vm_pool_size
    ssl_session_fetch_by_lua_file ssl_session_store_by_lua_file`,
  'H 2 {': 'charset_map',
  'H 2-': 'fastcgi_cache_path scgi_cache_path uwsgi_cache_path',
  'H flag': 'access_by_lua_no_postpone lua_load_resty_core lua_sa_restart rewrite_by_lua_no_postpone',
  'HS 1': `http2_body_preread_size http2_idle_timeout http2_max_concurrent_pushes http2_max_field_size
    http2_max_header_size http2_max_requests http2_pool_size http2_recv_timeout http2_streams_index_size
    max_headers server_rewrite_by_lua_file ssl_certificate_by_lua_file ssl_client_hello_by_lua_file
    ssl_ocsp_cache ssl_ocsp_responder ssl_stapling_file ssl_stapling_responder`,
  'HS flag': 'ssl ssl_ocsp',
  'HSL 1': `add_after_body add_before_body ancient_browser_value auth_delay autoindex_format directio_alignment
    fastcgi_busy_buffers_size fastcgi_cache fastcgi_cache_key fastcgi_cache_lock_age
    fastcgi_cache_lock_timeout fastcgi_cache_max_range_offset fastcgi_cache_min_uses
    fastcgi_catch_stderr fastcgi_limit_rate fastcgi_max_temp_file_size fastcgi_pass_header
    fastcgi_send_lowat fastcgi_store fastcgi_temp_file_write_size grpc_ssl_crl grpc_ssl_password_file
    gzip_hash gzip_window http2_chunk_size lua_ssl_ciphers lua_ssl_crl lua_ssl_verify_depth
    memcached_buffer_size memcached_connect_timeout memcached_gzip_flag memcached_next_upstream_timeout
    memcached_next_upstream_tries memcached_read_timeout memcached_send_timeout min_delete_depth
    modern_browser_value mp4_buffer_size mp4_max_buffer_size open_file_cache_min_uses
    open_file_cache_valid postpone_gzipping proxy_cache_lock_age proxy_cache_lock_timeout
    proxy_cache_max_range_offset proxy_limit_rate proxy_send_lowat proxy_ssl_password_file read_ahead
    scgi_buffer_size scgi_busy_buffers_size scgi_cache scgi_cache_key scgi_cache_lock_age
    scgi_cache_lock_timeout scgi_cache_max_range_offset scgi_cache_min_uses scgi_connect_timeout
    scgi_hide_header scgi_limit_rate scgi_max_temp_file_size scgi_next_upstream_timeout
    scgi_next_upstream_tries scgi_pass_header scgi_read_timeout scgi_send_timeout scgi_store
    scgi_temp_file_write_size secure_link secure_link_md5 secure_link_secret sendfile_max_chunk slice
    ssi_min_file_chunk ssi_value_length userid userid_domain userid_expires userid_mark userid_name
    userid_p3p userid_path userid_service uwsgi_buffer_size uwsgi_busy_buffers_size uwsgi_cache
    uwsgi_cache_background_update uwsgi_cache_key uwsgi_cache_lock_age uwsgi_cache_lock_timeout
    uwsgi_cache_max_range_offset uwsgi_cache_min_uses uwsgi_connect_timeout uwsgi_hide_header
    uwsgi_limit_rate uwsgi_max_temp_file_size uwsgi_modifier1 uwsgi_modifier2
    uwsgi_next_upstream_timeout uwsgi_next_upstream_tries uwsgi_pass_header uwsgi_read_timeout
    uwsgi_send_timeout uwsgi_ssl_certificate uwsgi_ssl_certificate_key uwsgi_ssl_ciphers uwsgi_ssl_crl
    uwsgi_ssl_name uwsgi_ssl_password_file uwsgi_ssl_trusted_certificate uwsgi_ssl_verify_depth
    uwsgi_store uwsgi_string uwsgi_temp_file_write_size`,
  'HSL 1-': `addition_types ancient_browser charset_types dav_methods fastcgi_cache_bypass fastcgi_cache_methods
    fastcgi_cache_use_stale fastcgi_cache_valid fastcgi_ignore_headers fastcgi_no_cache
    grpc_ignore_headers lua_ssl_protocols memcached_next_upstream scgi_cache_bypass scgi_cache_methods
    scgi_cache_use_stale scgi_cache_valid scgi_ignore_headers scgi_next_upstream scgi_no_cache ssi_types
    uwsgi_cache_bypass uwsgi_cache_methods uwsgi_cache_use_stale uwsgi_cache_valid uwsgi_ignore_headers
    uwsgi_next_upstream uwsgi_no_cache uwsgi_ssl_protocols`,
  'HSL 1-2': 'disable_symlinks fastcgi_bind grpc_bind memcached_bind modern_browser scgi_bind uwsgi_bind',
  'HSL 1-3': 'dav_access fastcgi_store_access proxy_store_access scgi_store_access userid_flags uwsgi_store_access',
  'HSL 2': `grpc_ssl_conf_command gunzip_buffers lua_ssl_conf_command proxy_ssl_conf_command scgi_buffers
    uwsgi_buffers uwsgi_ssl_conf_command`,
  'HSL 2-3': 'scgi_param uwsgi_param',
  'HSL flag': `autoindex_exact_size autoindex_localtime create_full_put_path fastcgi_cache_background_update
    fastcgi_cache_lock fastcgi_cache_revalidate fastcgi_force_ranges fastcgi_ignore_client_abort
    fastcgi_keep_conn fastcgi_pass_request_body fastcgi_pass_request_headers fastcgi_request_buffering
    fastcgi_socket_keepalive grpc_socket_keepalive grpc_ssl_session_reuse gunzip gzip_no_buffer
    limit_conn_dry_run limit_req_dry_run memcached_socket_keepalive mp4_start_key_frame msie_refresh
    open_file_cache_errors open_file_cache_events proxy_cache_convert_head proxy_cache_revalidate
    proxy_force_ranges proxy_socket_keepalive scgi_buffering scgi_cache_background_update
    scgi_cache_lock scgi_cache_revalidate scgi_force_ranges scgi_ignore_client_abort
    scgi_intercept_errors scgi_pass_request_body scgi_pass_request_headers scgi_request_buffering
    scgi_socket_keepalive ssi_ignore_recycled_buffers ssi_last_modified ssi_silent_errors
    sub_filter_last_modified uwsgi_buffering uwsgi_cache_lock uwsgi_cache_revalidate uwsgi_force_ranges
    uwsgi_ignore_client_abort uwsgi_intercept_errors uwsgi_pass_request_body uwsgi_pass_request_headers
    uwsgi_request_buffering uwsgi_socket_keepalive uwsgi_ssl_server_name uwsgi_ssl_session_reuse
    uwsgi_ssl_verify`,
  'HSLI 1': `access_by_lua access_by_lua_file body_filter_by_lua body_filter_by_lua_file header_filter_by_lua
    header_filter_by_lua_file log_by_lua log_by_lua_file lua_socket_buffer_size
    lua_socket_connect_timeout lua_socket_keepalive_timeout lua_socket_pool_size lua_socket_read_timeout
    lua_socket_send_lowat lua_socket_send_timeout post_action rewrite_by_lua rewrite_by_lua_file
    source_charset`,
  'HSLI flag': `lua_check_client_abort lua_http10_buffering lua_need_request_body
    lua_transform_underscores_in_response_headers lua_use_default_type override_charset ssi`,
  'L 0': 'empty_gif flv mp4',
  'L flag': 'random_index',
  'LI 1': 'content_by_lua content_by_lua_file memcached_pass scgi_pass uwsgi_pass',
  'SL 1': 'referer_hash_bucket_size referer_hash_max_size',
  'SL 1-': 'valid_referers',
  'SLJI 2-': 'set_by_lua_file',
  'U 1': 'balancer_by_lua_file',
}

/** Maps each directive's name to its syntax, such as `HS 1`. */
export const rareDirectives: ReadonlyMap<string, string> = new Map(
  Object.entries(namesByRule).flatMap(([rule, names]) => names.split(/\s+/).map((name) => [name, rule] as const)),
)
