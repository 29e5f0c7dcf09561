local json, fiber, socket = require('json'), require('fiber'), require('socket')
local file = io.open('member.json')
local config = json.decode(file:read('*a'))
file:close()
local member = assert(require('swim').new(config.swim))
for _, seed in ipairs(config.seeds) do assert(member:add_member(seed)) end

local function view()
  local listed = {}
  for _, one in member:pairs() do
    local incarnation = one:incarnation()
    -- The generation is the start time in microseconds, so adding the version, which counts refutations
    -- and payloads, keeps the order.
    local number = tonumber(incarnation.generation + incarnation.version)
    table.insert(listed, {uri = one:uri(), status = one:status(), incarnation = number, payload = one:payload()})
  end
  return json.encode(listed)
end

assert(socket.tcp_server(config.host, config.port, function(client)
  local request = client:read('\r\n\r\n')
  local payload = request:match('^PUT /payload/(%S*)')
  if payload then assert(member:set_payload(payload ~= '' and payload or nil)) end
  local isLeaving = request:startswith('POST /leave')
  client:write('HTTP/1.0 200 OK\r\n\r\n' .. view())
  if not isLeaving then return end
  member:quit()
  -- The leave messages are sent in the background.
  fiber.sleep(1)
  os.exit(0)
end))
