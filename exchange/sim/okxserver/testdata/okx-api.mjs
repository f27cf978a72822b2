// Trades with the package okx-api. Arguments: the URL of the simulated exchange, and the path of the library.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'

const [url, library] = process.argv.slice(2)
const { RestClient, WebsocketClient } = createRequire(import.meta.url)(library)
const key = { apiKey: 'hedgehog-sim', apiSecret: 'hedgehog-sim-secret', apiPass: 'hedgehog-sim-passphrase' }
const okx = new RestClient({ ...key, baseUrl: url })
const instId = 'BTC-USDT'
const order = { instId, tdMode: 'cash' }

// follow subscribes to a channel, and returns a function that waits for its next item.
async function follow(path, arg) {
  const socket = new WebsocketClient({ accounts: [key], wsUrl: `${url.replace('http', 'ws')}/ws/v5/${path}` })
  const items = []
  let arrived
  socket.on('update', ({ data }) => (items.push(...data), arrived?.()))
  await new Promise((resolve, reject) => {
    socket.on('response', ({ event }) => event === 'subscribe' && resolve())
    socket.on('exception', reject)
    socket.subscribe(arg)
  })
  return async () => {
    if (items.length === 0) await new Promise((resolve) => (arrived = resolve))
    return items.shift()
  }
}

assert.equal((await okx.getInstruments({ instType: 'SPOT' }))[0].instId, instId)
assert.equal((await okx.getTicker({ instId }))[0].last, '100')
assert.equal((await okx.getAccountConfiguration())[0].perm, 'read_only,trade')
const [trade, update, algo] = await Promise.all([
  follow('business', { channel: 'trades-all', instId }),
  follow('private', { channel: 'orders', instType: 'SPOT' }),
  follow('business', { channel: 'orders-algo', instType: 'SPOT' }),
])
assert.equal((await trade()).px, '100')

const [{ ordId }] = await okx.submitOrder({ ...order, side: 'buy', ordType: 'limit', sz: '1', px: '90', clOrdId: 'a' })
assert.deepEqual((await okx.getOrderList({ instType: 'SPOT' })).map((o) => o.ordId), [ordId])
await okx.cancelOrder({ instId, clOrdId: 'a' })
assert.deepEqual([(await update()).state, (await update()).state], ['live', 'canceled'])

await okx.submitOrder({ ...order, side: 'buy', ordType: 'market', sz: '200' })
assert.equal((await okx.getFills({ instId }))[0].fillSz, '2')
assert.equal((await okx.getBalance({ ccy: 'BTC' }))[0].details[0].availBal, '1.998')

const [{ algoId }] = await okx.placeAlgoOrder({ ...order, side: 'sell', ordType: 'oco', sz: '1', slTriggerPx: '90', slOrdPx: '-1', tpTriggerPx: '110', tpOrdPx: '-1' })
await okx.cancelAlgoOrder([{ instId, algoId }])
assert.deepEqual([(await algo()).state, (await algo()).state], ['live', 'canceled'])

await assert.rejects(okx.submitOrder({ ...order, side: 'sell', ordType: 'limit', sz: '5', px: '110' }), (e) => e.data[0].sCode === '51008')
process.exit() // the websockets are still open
