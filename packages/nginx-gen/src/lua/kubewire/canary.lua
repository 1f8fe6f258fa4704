-- Chooses between an Ingress's main backend and its canary. The first of these that applies decides: the affinity
-- cookie, the canary header, the canary cookie, the weight.

local affinity = require("kubewire.affinity")
local backends = require("kubewire.backends")

local _M = {}

-- Returns true for the canary, false for the main backend, or nil to let the next rule decide.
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

-- Returns the same values as `header_decides`.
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

local function goes_to_canary(main, alternative)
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

-- Returns the backend for this request, or nil if the main backend is chosen and has no endpoints.
function _M.choose(version)
  local main, canary_name = backends.of_request(version)
  if not canary_name then
    return main
  end
  local alternative = backends.get(canary_name, version)
  -- A name that several Services share is `ambiguous`, and has no endpoints itself.
  local is_usable = alternative and not alternative.ambiguous
  if not (is_usable and goes_to_canary(main, alternative)) then
    return main
  end
  ngx.var.proxy_alternative_upstream_name = alternative.name
  return alternative
end

return _M
