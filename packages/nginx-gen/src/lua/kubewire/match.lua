-- Finds the route for a request within one host's routing table entry, for both Ingress and Gateway API: an exact path,
-- then the first regex, then the longest prefix. A route is skipped if its method, header or query conditions fail.
-- generate/routing/path-index.ts is the simulator's copy of this logic.

local requests = require("kubewire.requests")

local find_pattern = ngx.re.find
local byte, sub = string.byte, string.sub

local _M = {}

local function test(pattern, text, flags)
  local from, _, err = find_pattern(text, pattern, flags)
  if err then
    -- Fail the request with 500, as nginx does, because a later route might lack this one's access rules.
    error("failed to match the regex " .. pattern .. ": " .. err, 0)
  end
  return from ~= nil
end

-- Returns the value to match: repeated headers are joined, and of repeated query parameters the first is used.
local function value_of(values, name, joins)
  local found = rawget(values, name)
  if type(found) == "table" then
    found = joins and table.concat(found, ",") or found[1]
  end
  -- A query parameter without a value is `true`.
  return found == true and "" or found
end

local function all_hold(conditions, values, joins)
  for i = 1, #conditions do
    local one = conditions[i]
    local found = value_of(values, one.name, joins)
    if not found or not (found == one.value or one.pattern and test(one.pattern, found, "sjo")) then
      return false
    end
  end
  return true
end

local function fits(route, uri, headers, query)
  return (not route.method or route.method == ngx.req.get_method())
    and (not route.suffix or sub(uri, -#route.suffix) == route.suffix)
    and (not route.headers or all_hold(route.headers, headers, true))
    and (not route.query or all_hold(route.query, query, false))
end

local function child(parent, key)
  parent[key] = parent[key] or {}
  return parent[key]
end

-- Lists the routes that share one path, in order, and indexes their positions by an exact header value that they
-- require. Routes without one are in `others`.
local function index_chain(routes, at)
  local chain = { by_header = {}, names = {}, others = {}, tested = {} }
  while at do
    local route, list = routes[at + 1], chain.others
    for _, one in ipairs(route.headers or {}) do
      chain.tested[one.name] = true
    end
    for _, one in ipairs(route.headers or {}) do
      if not one.pattern then
        chain.names[#chain.names + 1] = not chain.by_header[one.name] and one.name or nil
        list = child(child(chain.by_header, one.name), one.value)
        break
      end
    end
    chain[#chain + 1] = route
    list[#list + 1] = #chain
    chain.headers, chain.query = chain.headers or route.headers, chain.query or route.query
    at = route.next
  end
  return chain
end

-- Returns the first matching route from several lists of positions. The lists are merged in order, so that a regex
-- error in a later route cannot fail a request that an earlier route matches.
local function first_of(chain, lists, uri, headers, query)
  local cursors = {}
  while true do
    local best, from
    for i = 1, #lists do
      local position = lists[i][cursors[i] or 1]
      if position and (not best or position < best) then
        best, from = position, i
      end
    end
    if not best or fits(chain[best], uri, headers, query) then
      return chain[best]
    end
    cursors[from] = (cursors[from] or 1) + 1
  end
end

-- Returns the first matching route in the chain that starts at the zero-based index `at`.
local function first_fit(entry, at, uri)
  local first = at and entry.routes[at + 1]
  if not first or not (first.next or first.headers or first.query) then
    return first and fits(first, uri) and first or nil
  end
  first.chain = first.chain or index_chain(entry.routes, at)
  local chain, lists = first.chain, { first.chain.others }
  local headers, query = chain.headers and ngx.req.get_headers(0), chain.query and ngx.req.get_uri_args(0)
  if headers then
    requests.note_headers(headers, chain.tested)
  end
  for _, name in ipairs(chain.names) do
    lists[#lists + 1] = chain.by_header[name][value_of(headers, name, true)]
  end
  return first_of(chain, lists, uri, headers, query)
end

-- Looks up a path in the entry, or in its parts if it is large. `kind` is "exact" or "prefix".
local function fit_of_path(entry, kind, path, uri)
  for i = 1, #entry do
    local at = entry[i][kind][path]
    if at then
      return first_fit(entry[i], at, uri)
    end
  end
  return first_fit(entry, entry[kind][path], uri)
end

-- Returns the route of the first matching regex. `start` is the regex's literal prefix, which is cheaper to test.
local function first_pattern(entry, uri)
  local patterns = entry.patterns
  local low, flags = uri:lower(), entry.isCaseSensitive and "sjo" or "ijo"
  for i = 1, #patterns do
    local one = patterns[i]
    local route = sub(low, 1, #one.start) == one.start
      and test(one.pattern, uri, flags)
      and first_fit(entry, one.route, uri)
    if route then
      return route
    end
  end
end

-- Finds the longest matching prefix. Indexed prefixes end with a slash; `odd` is the matching one that does not, if
-- any.
local function longest_prefix(entry, uri, odd)
  local path = entry.isBySegment and #uri < entry.longest and uri .. "/" or uri
  for i = math.min(#path, entry.longest), odd and #odd[1] or 1, -1 do
    -- Byte 47 is "/".
    local route = byte(path, i) == 47 and fit_of_path(entry, "prefix", sub(path, 1, i), uri)
    if route then
      return route
    end
  end
  return odd and entry.routes[odd[2] + 1]
end

-- Returns the route for a path, and true if the path lacks only its trailing slash and must be redirected.
function _M.find(entry, uri)
  local route = fit_of_path(entry, "exact", uri, uri)
  if route then
    return route
  end
  -- `entry.odd` lists the prefixes that do not end in a slash, longest first, as { path, route index }.
  local odd
  for i = 1, #entry.odd do
    local one = entry.odd[i]
    if sub(uri, 1, #one[1]) == one[1] then
      odd = one
      break
    end
  end
  if byte(uri, -1) ~= 47 and not (odd and odd[1] == uri) then
    local slashed = uri .. "/"
    route = entry.routes[(entry.prefix[slashed] or entry.exact[slashed] or -1) + 1]
    if route and route.slash then
      return route, true
    end
  end
  return #entry.patterns > 0 and first_pattern(entry, uri) or longest_prefix(entry, uri, odd)
end

return _M
