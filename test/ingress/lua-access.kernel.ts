// The Lua that decides who gets in and which namespace gets a host, as tables.

import { snapshotOf } from '@kubewire/kube-model'
import { translateIngresses } from '@kubewire/nginx-gen'
import { evaluateAddressLists, renderRouted } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'
import { gateway, gatewayApi, ingress, route, service, times } from './lab/objects.ts'
import { luaRequests, luaValue, routeInLua } from './lua-router.ts'
import { createRandom } from './random-world.ts'
import { hasLua, runLua } from './run-lua.ts'

const controllerName = 'kubewire/ingress-ts'
const edge = (listeners = [{}]) =>
  gateway(
    'ingress',
    'edge',
    listeners.map((one) => ({ allowedRoutes: { namespaces: { from: 'All' } }, ...one })),
  )
const site = (name, annotations = {}, more = {}) =>
  ingress('shop', name, annotations, { host: `${name}.example.org`, ...more })

function tableOf(objects, flags = {}, listeners = undefined) {
  const all = [
    { apiVersion: gatewayApi, kind: 'GatewayClass', metadata: { name: 'kubewire' }, spec: { controllerName } },
    edge(listeners),
    ...['shop', 'blog'].flatMap((namespace) => service(namespace, 'web', ['10.20.3.4'])),
    ...objects,
  ]
  const options = { routeData: true, gateway: { controllerName, shared: ['*'] }, ...flags }
  return renderRouted(translateIngresses(snapshotOf(all), options).value).table
}

/** Each row is a request and what it gets. */
async function expectRouted(table, rows) {
  const outcomes = await routeInLua(
    table,
    rows.map(([request]) => request),
  )
  expect(rows.map(([request], at) => [request, outcomes[at]])).toEqual(rows)
}

/** Each row is a Lua expression and its value as text. */
async function expectValues(setUp, rows) {
  const lines = rows.map(([expression]) => `io.write(tostring((${expression})), "\\n")`)
  const values = (await runLua([luaRequests, setUp, ...lines].join('\n'))).split('\n')
  expect(rows.map(([expression], at) => [expression, values[at]])).toEqual(rows)
}

describe.skipIf(!hasLua)('source ranges', () => {
  const allowed = '10.1.0.0/16, 10.1.2.0/24, 192.0.2.7, 198.51.100.129/25, 2001:db8:a::/48'
  const table = () =>
    tableOf([
      site('allow', { 'allowlist-source-range': allowed }),
      site('deny', { 'denylist-source-range': '10.1.2.0/23, 2001:db8::1' }),
      site('both', { 'allowlist-source-range': '10.0.0.0/8', 'denylist-source-range': '10.1.0.0/16' }),
      site('only-v6', { 'allowlist-source-range': '::/0' }),
      site('open'),
    ])
  const rowsOf = (name, admitted, barred) => [
    ...admitted.map((remote_addr) => [{ host: `${name}.example.org`, remote_addr }, `shop/${name}`]),
    ...barred.map((remote_addr) => [{ host: `${name}.example.org`, remote_addr }, '403']),
  ]

  it('admit from the first address of a range to its last, and nobody beside it', () =>
    expectRouted(table(), [
      ...rowsOf(
        'allow',
        ['10.1.0.0', '10.1.3.1', '10.1.255.255', '192.0.2.7', '198.51.100.128', '198.51.100.255', '::ffff:10.1.0.1'],
        ['10.0.255.255', '10.2.0.0', '192.0.2.6', '192.0.2.8', '198.51.100.127', '::ffff:10.2.0.1', 'unix:', '::a01:1'],
      ),
      ...rowsOf('allow', ['2001:db8:a::', '2001:db8:a:ffff::1'], ['2001:db8:9:ffff::', '2001:db8:b::']),
      ...rowsOf('only-v6', ['2001:db8::1'], ['10.1.0.1', '::ffff:10.1.0.1']),
    ]))

  it('that overlap admit the same clients in Lua as in the controller', async () => {
    const random = createRandom(Number(process.env['KUBEWIRE_SEED'] ?? 1))
    const v4 = () => `10.0.${126 + random(4)}.${random(256)}`
    const v6 = () => `2001:db8::${(0x7e00 + random(1024)).toString(16)}`
    const range = () => {
      const [address, bits] = random(2) ? [v4(), 32] : [v6(), 128]
      return random(8) ? `${address}/${random(40) ? bits - random(10) : 0}` : address
    }
    const cases = times(300, () => ({
      allowed: times(random(3) && random(30), range),
      denied: times(random(12), range),
      clients: times(20, () => [v4(), v6(), `::ffff:${v4()}`]).flat(),
    }))
    const output = await runLua(`
      local ranges = require("kubewire.address_ranges")
      for _, one in ipairs(${luaValue(cases)}) do
        local rules = ranges.compile(one)
        for _, client in ipairs(one.clients) do io.write(ranges.admits(rules, client) and "+" or "-") end
        io.write("\\n")
      end`)
    const lines = output.split('\n')
    for (const [at, { clients, ...lists }] of cases.entries()) {
      const barred = clients.filter((client) => evaluateAddressLists({ ...lists, blocked: [] }, client) === 'denied')
      expect(
        clients.filter((_, i) => lines[at][i] !== '+'),
        JSON.stringify(lists),
      ).toEqual(barred)
    }
  })

  it('deny before they allow, and only for their own host', () =>
    expectRouted(table(), [
      ...rowsOf(
        'deny',
        ['10.1.1.255', '10.1.4.0', '2001:db8::2'],
        ['10.1.2.0', '10.1.3.255', '::ffff:10.1.2.1', '2001:db8::1'],
      ),
      ...rowsOf('both', ['10.2.0.1'], ['10.1.0.1', '11.0.0.1']),
      ...rowsOf('open', ['10.1.2.1'], []),
    ]))

  it('go by the address behind the hop of SSL passthrough', () =>
    expectRouted(table(), [
      [{ host: 'allow.example.org', remote_addr: '10.1.0.1', kubewire_remote_addr: '10.2.0.1' }, '403'],
      [{ host: 'allow.example.org', remote_addr: '127.0.4.45', kubewire_remote_addr: '10.1.0.1' }, 'shop/allow'],
    ]))

  it('close a route whose lists are missing', async () => {
    const withoutData = Object.fromEntries(Object.entries(table()).filter(([, text]) => !text.includes('"ranges"')))
    await expectRouted(withoutData, [[{ host: 'allow.example.org', remote_addr: '10.1.0.1' }, '503']])
    await expectValues('local route_data = require("kubewire.route_data")', [
      ['run({ route_data = "Sgone" }, function() route_data.apply({}) end)', '503'],
    ])
  })
})

describe.skipIf(!hasLua)('the boundary between namespaces', () => {
  const hostless = route('blog', 'all', { hostnames: [] })
  const onlyApi = { rules: [{ matches: [{ path: { value: '/api' } }], backendRefs: [{ name: 'web', port: 80 }] }] }
  const named = [route('shop', 'pay', onlyApi), route('shop', 'wild', { ...onlyApi, hostnames: ['*.wild.example'] })]
  const rowsWith = (otherPaths) => [
    [{ host: 'pay.shop.test', uri: '/api' }, 'shop/pay'],
    [{ host: 'pay.shop.test', uri: '/other' }, otherPaths],
    [{ host: 'a.b.wild.example', uri: '/other' }, otherPaths],
    [{ host: 'free.example' }, 'blog/all'],
  ]

  it("with --host-ownership, a route without hostnames gets nothing of another namespace's host", () =>
    expectRouted(tableOf([...named, hostless], { hostOwnership: true }), rowsWith('404')))

  it('without it, that route gets the paths that no other has', () =>
    expectRouted(tableOf([...named, hostless]), rowsWith('blog/all')))

  it("a namespace's own route without hostnames gets them", () =>
    expectRouted(tableOf([...named, route('shop', 'all', { hostnames: [] })], { hostOwnership: true }), [
      [{ host: 'pay.shop.test', uri: '/other' }, 'shop/all'],
    ]))

  it('an Ingress keeps its host from routes, and a wildcard covers one label', () =>
    expectRouted(
      tableOf([
        site('web', {}, { paths: ['/app'] }),
        site('star', {}, { host: '*.star.example' }),
        route('blog', 'rival', { hostnames: ['web.example.org', 'a.star.example', 'a.b.star.example'] }),
        hostless,
      ]),
      [
        [{ host: 'web.example.org', uri: '/app/x' }, 'shop/web'],
        [{ host: 'web.example.org', uri: '/other' }, 'shop/web'],
        [{ host: 'a.star.example' }, 'shop/star'],
        [{ host: 'a.b.star.example' }, 'blog/rival'],
      ],
    ))

  it('a host belongs to its most specific listener, and a request to the listener of its handshake', () => {
    const listeners = [{ hostname: '*.own.example' }, { hostname: 'pay.own.example', allowedRoutes: {} }]
    const table = tableOf([hostless], {}, listeners)
    const overTls = Object.fromEntries(
      Object.entries(table).map(([key, text]) => [key.replace(/^([LR])http /, '$1https '), text]),
    )
    return expectRouted({ ...table, ...overTls }, [
      [{ host: 'blog.own.example' }, 'blog/all'],
      [{ host: 'pay.own.example' }, 'default backend'],
      [{ scheme: 'https', host: 'blog.own.example', ssl_server_name: 'Other.own.example.' }, 'blog/all'],
      [{ scheme: 'https', host: 'blog.own.example', ssl_server_name: 'pay.own.example' }, '421'],
    ])
  })

  it('a certificate of a wildcard is not that of a name that another object claims', () =>
    expectValues(
      `local certificates, hosts = require("kubewire.certificates"), ngx.shared.certificate_servers
       for key, id in pairs({ ["*.a.example"] = "star", ["C pay.a.example"] = "-", ["Lhttps *.b.example"] = "b" }) do
         hosts:set(key, id)
       end`,
      [
        ['certificates.is_registered("Shop.a.example.", 1)', 'true'],
        ['certificates.is_registered("pay.a.example", 1)', 'false'],
        ['certificates.is_registered("x.y.a.example", 1)', 'false'],
        ['certificates.of_listener("https", "x.y.B.example")', 'b'],
        ['certificates.of_listener(20000, "x.b.example")', 'nil'],
      ],
    ))
})

describe.skipIf(!hasLua)('authentication', () => {
  it('only 200 from an ExternalAuth service lets a request pass', () =>
    expectValues(
      `local auth = require("kubewire.gateway_auth")
       rawset(ngx, "header", {})
       rawset(ngx, "status", 0)
       ngx.send_headers = function() end
       local function decide(answer)
         local outcome = run({ gateway_auth_answer = answer }, function() auth.decide({ variables = {} }) end)
         return outcome == "200" and ngx.status or outcome
       end`,
      [
        ...[
          [200, 'passed'],
          [204, '403'],
          [302, '302'],
          [401, '401'],
        ].map(([status, outcome]) => [`decide('{"status":${status},"headers":{}}')`, outcome]),
        ['decide("")', '500'],
      ],
    ))

  it("a path cannot climb out of the service's prefix, and a challenge is only a plain GET", () =>
    expectValues(
      `local gateway = require("kubewire.gateway_action")
       require("kubewire.backends").of_request = function() return {} end
       local function begin(action, request)
         return run(request, function()
           gateway.hand_over(action, "", 80)
           gateway.begin()
         end)
       end
       local asks, challenge = { auth = { changesBefore = 0, pathPrefix = "/check" } }, { isChallenge = true }`,
      [
        ['begin(asks, { request_uri = "/a?b=/../c" })', 'passed'],
        ['begin(asks, { request_uri = "/a/../b" })', '400'],
        ['begin(asks, { request_uri = "/a/%2e%2E" })', '400'],
        ['begin(challenge, { uri = "/token" })', 'passed'],
        ['begin(challenge, { uri = "/token", request_method = "POST" })', '403'],
        ['begin(challenge, { uri = "/token", request_uri = "/admin/../token" })', '403'],
        ['begin({ status = 503 }, {})', '503'],
      ],
    ))

  it('the control socket takes only its token, and none without a token file', () => {
    const token = 'a'.repeat(64)
    return expectValues(
      `local control_auth = require("kubewire.control_auth")
       rawset(ngx, "status", 0)
       ngx.print = function() end
       local function check(written, given)
         local path = ngx.config.prefix() .. "control/token"
         os.remove(path)
         if written then
           local file = io.open(path, "w")
           file:write(written)
           file:close()
         end
         control_auth.load()
         local header = given and "Authorization: " .. given or "X-Authorization: Bearer ${token}"
         ngx.req.raw_header = function() return "GET / HTTP/1.0\\r\\n" .. header .. "\\r\\n\\r\\n" end
         return run({}, control_auth.check)
       end`,
      [
        [`check("${token}", "Bearer ${token}")`, 'passed'],
        [`check("${token}", "Bearer ${token}b")`, '403'],
        [`check("${token}", nil)`, '403'],
        ['check("short", "Bearer short")', '403'],
        ['check(nil, "Bearer ")', '403'],
      ],
    )
  })
})

describe.skipIf(!hasLua)('limit-connections', () => {
  // No process has this ID.
  const ended = 2 ** 22 + 1
  // Each worker has a copy of the module.
  const setUp = `
    local other = require("kubewire.connection_limit")
    package.loaded["kubewire.connection_limit"] = nil
    local limit, counts = require("kubewire.connection_limit"), ngx.shared.connection_counts`

  it('is the sum over the workers, for each client by itself', () =>
    expectValues(setUp, [
      ['limit.count(1, 1, "a", 2)', 'true'],
      [`other.count(2, ${ended}, "a", 2)`, 'true'],
      ['limit.count(3, 1, "a", 2)', 'false'],
      ['limit.count(3, 1, "b", 2)', 'true'],
      ['(other.release(2) or true) and limit.count(4, 1, "a", 2)', 'true'],
    ]))

  it('forgets a worker that has ended, and no other', () =>
    expectValues(`${setUp}; limit.count(1, 1, "a", 2); other.count(2, ${ended}, "a", 2); limit.forget_ended()`, [
      [`counts:get("${ended} a")`, 'nil'],
      ['counts:get("slot 2")', 'nil'],
      ['limit.count(3, 1, "a", 2)', 'true'],
      ['limit.count(4, 1, "a", 2)', 'false'],
    ]))

  it('refuses with its status, exempts the allow list, and refuses when the dictionary is full', () =>
    expectValues(
      `${setUp}
       local id = 0
       require("kubewire.requests").id = function() return id end
       local function apply(text, is_redirect)
         id = is_redirect and id or id + 1
         return run({ kubewire_limit = text }, limit.apply)
       end
       local function fill()
         for i = 1, 1e5 do counts:safe_set("filler " .. i, 1) end
         return true
       end`,
      [
        ['apply("1 429 0 a")', 'passed'],
        ['apply("1 429 0 a", true)', 'passed'],
        ['apply("1 429 0 a")', '429'],
        ['apply("1 429 1 a")', 'passed'],
        ['fill() and apply("1 429 0 b")', '429'],
        ['apply("1 429 0 a")', '429'],
      ],
    ))
})

describe.skipIf(!hasLua)('a refused session', () => {
  /** Each step is a time, the open sessions and the refused ones. A session is its connection and a name. Gives those that end. */
  const play = async (steps, orders = {}) => {
    const output = await runLua(`
      local known, open = require("kubewire.sessions").new(), {}
      for _, step in ipairs(${luaValue(steps)}) do
        local now, before, refused = step[1], open, step[3]
        open = {}
        for _, id in ipairs(step[2]) do
          open[id] = before[id] or { id = id }
          if not before[id] then known:add(open[id], id:match("%S+")) end
        end
        for id, session in pairs(before) do if not open[id] then known:remove(session) end end
        known:apply_response({}, refused and { refusals = {} } or nil, now)
        local asked, refusals = known:list_undecided(), {}
        known:build_query(asked)
        for i, session in ipairs(asked) do refusals[i] = refused and refused:find(session.id, 1, true) ~= nil end
        known:apply_response(asked, refused and { refusals = refusals, changed = {}, graceSeconds = 240 } or nil, now)
        local orders = ${luaValue(orders)}
        local ending, stuck = known:list_expired(now, orders.endsShared, orders.busy or {})
        for _, session in ipairs(ending) do io.write(now, " ends ", session.id, "\\n") end
        for _, session in ipairs(stuck) do io.write(now, " stuck ", session.id, "\\n") end
      end`)
    return output.split('\n').filter(Boolean)
  }
  const both = ['one a', 'two b']
  const shared = ['one a', 'one b']
  const refusedFromOne = (open) => [
    [0, open, ''],
    [1, open, 'one a'],
  ]

  it.each([
    [
      'ends when the grace period is over, alone',
      both,
      [
        [240, both, 'one a'],
        [241, both, 'one a'],
      ],
      ['241 ends one a'],
    ],
    [
      'goes on if it is admitted again at the last moment',
      both,
      [
        [240, both, 'one a'],
        [241, both, ''],
      ],
      [],
    ],
    [
      'gets the whole period again after that',
      both,
      [
        [100, both, ''],
        [200, both, 'one a'],
        [439, both, 'one a'],
      ],
      [],
    ],
    ['ends while the controller does not answer', both, [[241, both, false]], ['241 ends one a']],
    [
      'spares another stream of its connection',
      shared,
      [
        [241, shared, 'one a'],
        [246, shared, 'one a'],
      ],
      ['246 stuck one a'],
    ],
    [
      'ends once that stream is over',
      shared,
      [
        [241, shared, 'one a'],
        [242, ['one a'], 'one a'],
      ],
      ['242 ends one a'],
    ],
  ])('%s', async (_, open, steps, wanted) => {
    expect(await play([...refusedFromOne(open), ...steps])).toEqual(wanted)
  })

  it('takes the other streams with it when the controller says so', async () => {
    const steps = [...refusedFromOne(shared), [241, shared, 'one a']]
    expect(await play(steps, { endsShared: true })).toEqual(['241 ends one a'])
  })

  it('spares a request of its connection that has only just begun', async () => {
    expect(await play([...refusedFromOne(both), [241, both, 'one a']], { busy: { one: true } })).toEqual([])
  })

  it('is asked about until it is judged and when its site changes, and its site is given up when it ends', async () => {
    const output = await runLua(`
      local known, a, b = require("kubewire.sessions").new(), {}, {}
      local function ask(asked, site, changed)
        local left = known:build_query(asked).left
        known:apply_response(asked, { refusals = { false }, notes = { { site = site } }, changed = { changed } }, 0)
        io.write(#known:list_undecided(), left[1] or "", " ")
      end
      known:add(a, "one")
      known:add(b, "two")
      ask({ a, b }, "A")
      ask({ b }, "B")
      ask({}, nil, "A")
      known:remove(a)
      ask({})`)
    expect(output).toBe('1 0 1 0A ')
  })
})
