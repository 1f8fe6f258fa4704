-- Finds the route for a request within one host's routing table entry, for both Ingress and Gateway API: an exact path,
-- then the first regex, then the longest prefix. A route is skipped if its method, header or query conditions fail.
-- generate/routing/table/path-index.ts repeats this logic in TypeScript, to simulate requests without nginx.
--
-- An entry lists its `routes`. Its tables `exact` and `prefix` map a path to the zero-based index of the first route
-- for that path, and each route has the index of the `next` one. `patterns` lists the regex paths in order. For
-- example, `prefix = { ["/api/"] = 0 }` leads to `routes[1]`, and its `next = 1` to `routes[2]`. Only Gateway API has
-- `next` and conditions.

local requests = require("kubewire.requests")

local find_pattern = ngx.re.find
local byte, sub = string.byte, string.sub

local slash_byte = byte("/")

local _M = {}

-- `flags` are those of ngx.re: "i" ignores case, "s" lets a dot match a line break, and "jo" compiles once, with JIT.
local function matches_regex(pattern, text, flags)
  local found_at, _, err = find_pattern(text, pattern, flags)
  if err then
    -- Fail the request with 500, as nginx does, because a later route might lack this one's access rules.
    error("failed to match the regex " .. pattern .. ": " .. err, 0)
  end
  return found_at ~= nil
end

-- Returns the value to match: repeated headers are joined, and of repeated query parameters the first is used.
local function value_of(values, name, is_header)
  local found = rawget(values, name)
  if type(found) == "table" then
    found = is_header and table.concat(found, ",") or found[1]
  end
  -- A query parameter without a value is `true`.
  return found == true and "" or found
end

local function all_conditions_match(conditions, values, is_header)
  for i = 1, #conditions do
    local condition = conditions[i]
    local found = value_of(values, condition.name, is_header)
    if not found then
      return false
    end
    local is_match = found == condition.value or condition.pattern and matches_regex(condition.pattern, found, "sjo")
    if not is_match then
      return false
    end
  end
  return true
end

-- Checks everything but the path. `suffix` is "/Method", for a match on a gRPC method of any service.
local function matches_conditions(route, uri, headers, query)
  return (not route.method or route.method == ngx.req.get_method())
    and (not route.suffix or sub(uri, -#route.suffix) == route.suffix)
    and (not route.headers or all_conditions_match(route.headers, headers, true))
    and (not route.query or all_conditions_match(route.query, query, false))
end

local function subtable(parent, key)
  parent[key] = parent[key] or {}
  return parent[key]
end

local function first_exact_header(route)
  for _, header in ipairs(route.headers or {}) do
    if not header.pattern then
      return header
    end
  end
end

-- Builds the *chain* of one path: the list of its routes in order of precedence, following `next` from the zero-based
-- index `at`. These fields of the chain let a lookup skip most routes:
--
-- - `by_header[name][value]`: the positions of the routes whose first exact header condition is this one
-- - `names`: the keys of `by_header`
-- - `others`: the positions of the routes without an exact header condition
-- - `tested`: the set of header names in all conditions
-- - `headers`, `query`: set if any route has a condition of that kind
local function index_chain(routes, at)
  local chain = { by_header = {}, names = {}, others = {}, tested = {} }
  while at do
    local route = routes[at + 1]
    for _, header in ipairs(route.headers or {}) do
      chain.tested[header.name] = true
    end
    local positions = chain.others
    local exact = first_exact_header(route)
    if exact then
      if not chain.by_header[exact.name] then
        chain.names[#chain.names + 1] = exact.name
      end
      positions = subtable(subtable(chain.by_header, exact.name), exact.value)
    end
    chain[#chain + 1] = route
    positions[#positions + 1] = #chain
    chain.headers, chain.query = chain.headers or route.headers, chain.query or route.query
    at = route.next
  end
  return chain
end

-- Returns the first matching route among `lists`, each an ascending list of positions in `chain`. The routes are tried
-- in the order of the chain, so that a regex error in a later one cannot fail a request that an earlier one matches.
local function first_match_in_lists(chain, lists, uri, headers, query)
  -- `cursors[i]` is the index of the first untried position in `lists[i]`; nil means 1.
  local cursors = {}
  while true do
    local lowest, lowest_list
    for i = 1, #lists do
      local position = lists[i][cursors[i] or 1]
      if position and (not lowest or position < lowest) then
        lowest, lowest_list = position, i
      end
    end
    -- When all lists are used up, `lowest` is nil, and so is the result.
    if not lowest or matches_conditions(chain[lowest], uri, headers, query) then
      return chain[lowest]
    end
    cursors[lowest_list] = (cursors[lowest_list] or 1) + 1
  end
end

-- Returns the first matching route in the chain that starts at the zero-based index `at`.
local function first_match(entry, at, uri)
  local first = at and entry.routes[at + 1]
  if not first then
    return nil
  end
  local needs_index = first.next or first.headers or first.query
  if not needs_index then
    return matches_conditions(first, uri) and first or nil
  end
  -- The chain is built on first use, and cached on its first route.
  first.chain = first.chain or index_chain(entry.routes, at)
  local chain, lists = first.chain, { first.chain.others }
  -- The argument 0 lifts the default limit of 100 headers or query parameters.
  local headers, query = chain.headers and ngx.req.get_headers(0), chain.query and ngx.req.get_uri_args(0)
  if headers then
    -- Keep the headers, so that a long-running request can be matched again when the rules change.
    requests.note_headers(headers, chain.tested)
  end
  -- Only the routes that want this request's value of a header can match. Appending nil adds nothing.
  for _, name in ipairs(chain.names) do
    lists[#lists + 1] = chain.by_header[name][value_of(headers, name, true)]
  end
  return first_match_in_lists(chain, lists, uri, headers, query)
end

-- Returns the first matching route for a path. `kind` is "exact" or "prefix". A large Gateway API entry is split by
-- path into parts, which are `entry[1]`, `entry[2]` and so on.
local function match_by_path(entry, kind, path, uri)
  for i = 1, #entry do
    local at = entry[i][kind][path]
    if at then
      return first_match(entry[i], at, uri)
    end
  end
  return first_match(entry, entry[kind][path], uri)
end

-- Returns the route of the first matching regex. `start` is the regex's literal prefix, which is cheaper to test.
local function first_pattern(entry, uri)
  local patterns = entry.patterns
  local lower_uri, flags = uri:lower(), entry.isCaseSensitive and "sjo" or "ijo"
  for i = 1, #patterns do
    local regex = patterns[i]
    local is_match = sub(lower_uri, 1, #regex.start) == regex.start and matches_regex(regex.pattern, uri, flags)
    local route = is_match and first_match(entry, regex.route, uri)
    if route then
      return route
    end
  end
end

-- Returns the longest matching prefix that does not end in a slash, and the zero-based index of its route. `entry.odd`
-- lists such prefixes, longest first.
local function find_slashless_prefix(entry, uri)
  for i = 1, #entry.odd do
    local prefix, route_index = entry.odd[i][1], entry.odd[i][2]
    if sub(uri, 1, #prefix) == prefix then
      return prefix, route_index
    end
  end
end

-- Finds the longest matching prefix that ends in a slash. It falls back to the result of `find_slashless_prefix`, and
-- tries no prefix shorter than that.
local function longest_prefix(entry, uri, slashless_prefix, slashless_index)
  -- Gateway API (`isBySegment`) lets the path "/a" match the prefix "/a/", so append a slash. `entry.longest` is the
  -- length of the entry's longest prefix; a path of that length or more gains no match from the slash.
  local adds_slash = entry.isBySegment and #uri < entry.longest
  local path = adds_slash and uri .. "/" or uri
  local min_length = slashless_prefix and #slashless_prefix or 1
  for length = math.min(#path, entry.longest), min_length, -1 do
    local route = byte(path, length) == slash_byte and match_by_path(entry, "prefix", sub(path, 1, length), uri)
    if route then
      return route
    end
  end
  return slashless_index and entry.routes[slashless_index + 1]
end

-- Returns the route for a path, and true if the path lacks only its trailing slash and must be redirected.
function _M.find(entry, uri)
  local route = match_by_path(entry, "exact", uri, uri)
  if route then
    return route
  end
  local slashless_prefix, slashless_index = find_slashless_prefix(entry, uri)
  -- As in nginx, "/a" is redirected to a location "/a/" before regexes are tried, unless "/a" is a location itself.
  -- The redirect happens only if the route of "/a/" has the field `slash`, which holds the redirect's target.
  if byte(uri, -1) ~= slash_byte and slashless_prefix ~= uri then
    local with_slash = uri .. "/"
    local index = entry.prefix[with_slash] or entry.exact[with_slash]
    route = index and entry.routes[index + 1]
    if route and route.slash then
      return route, true
    end
  end
  route = #entry.patterns > 0 and first_pattern(entry, uri)
  return route or longest_prefix(entry, uri, slashless_prefix, slashless_index)
end

return _M
