-- Chooses between an Ingress's main backend and its canary. The first of these that applies decides: the affinity
-- cookie, the canary header, the canary cookie, the weight.

local affinity = require("kubewire.affinity")
local backends = require("kubewire.backends")

local _M = {}

-- Applies `canary-by-header`. `policy` holds the `canary-*` annotations of the canary Ingress. Returns true for the
-- canary, false for the main backend, or nil to let the next rule decide.
local function header_decides(policy)
  if not policy.header or policy.header == "" then
    return nil
  end
  local value = ngx.var["http_" .. policy.header:lower():gsub("-", "_")]
  if not value then
    return nil
  end
  if policy.headerValue and policy.headerValue ~= "" then
    if value == policy.headerValue then
      return true
    end
    return nil
  end
  if policy.headerPattern and policy.headerPattern ~= "" then
    -- The option "o" caches the compiled pattern.
    local from, _, err = ngx.re.find(value, policy.headerPattern, "o")
    if err then
      ngx.log(ngx.ERR, "canary header pattern of a backend does not compile: ", err)
      return false
    end
    if from then
      return true
    end
    return nil
  end
  if value == "always" then
    return true
  end
  if value == "never" then
    return false
  end
  return nil
end

-- Applies `canary-by-cookie`. Returns true, false or nil, with the same meanings as in `header_decides`.
local function cookie_decides(policy)
  if not policy.cookie or policy.cookie == "" then
    return nil
  end
  local value = ngx.var["cookie_" .. policy.cookie]
  if value == "always" then
    return true
  end
  if value == "never" then
    return false
  end
  return nil
end

-- `alternative` is the canary's backend. `main` is nil if the main backend has no endpoints.
local function goes_to_canary(main, alternative)
  -- A client stays with the backend that its session affinity cookie names.
  if main and affinity.names(main) then
    return false
  end
  if affinity.names(alternative) then
    return true
  end
  local policy = alternative.canary
  if not policy then
    return false
  end
  local is_canary = header_decides(policy)
  if is_canary == nil then
    is_canary = cookie_decides(policy)
  end
  if is_canary ~= nil then
    return is_canary
  end
  return math.random(policy.weightTotal or 100) <= (policy.weight or 0)
end

-- Returns the backend for this request, or nil if the main backend is chosen and has no endpoints. `version` is the
-- current version of the backends in shared memory, which tells whether the worker's cached copies are up to date.
function _M.choose(version)
  local main, canary_name = backends.of_request(version)
  if not canary_name then
    return main
  end
  local alternative = backends.get(canary_name, version)
  -- `alternative` is nil if the canary has no endpoints. It is a placeholder marked `ambiguous` if several Services
  -- give the same backend name, such as `shop/eu-api` and `shop-eu/api`.
  local is_usable = alternative and not alternative.ambiguous
  if not (is_usable and goes_to_canary(main, alternative)) then
    return main
  end
  ngx.var.proxy_alternative_upstream_name = alternative.name
  return alternative
end

return _M
