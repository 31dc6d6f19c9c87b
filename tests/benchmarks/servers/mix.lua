-- For wrk: 60 % reads and 40 % writes of a hundred keys. It looks at no answer.
local made, at = {}, 0

function init()
  for n = 1, 1000 do
    local path = "/kv/w-" .. math.random(0, 99)
    local headers = { ["Content-Type"] = "application/json" }
    made[n] = math.random() < 0.6 and wrk.format("GET", path)
      or wrk.format("PUT", path, headers, '{"value": "' .. n .. '"}')
  end
end

function request()
  at = at % #made + 1
  return made[at]
end
