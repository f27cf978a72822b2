// Trades with ccxt's class okx. Arguments: the URL of the simulated exchange, and the path of the library.
import assert from 'node:assert/strict'

const [url, library] = process.argv.slice(2)
const ccxt = (await import(library)).default
const key = { apiKey: 'hedgehog-sim', secret: 'hedgehog-sim-secret', password: 'hedgehog-sim-passphrase' }
const urls = { api: { rest: url, ws: url.replace('http', 'ws') + '/ws/v5' } }
const okx = new ccxt.pro.okx({ ...key, urls })
await okx.loadHttpProxyAgent() // ccxt needs it for websockets without TLS
const symbol = 'BTC/USDT'

const market = (await okx.loadMarkets())[symbol]
assert.deepEqual([market.active, market.precision.price, market.limits.amount.min], [true, 0.01, 0.00001])
assert.equal((await okx.fetchTicker(symbol)).last, 100)
assert.equal((await okx.fetchOrderBook(symbol)).asks[0][0], 100)
assert.equal((await okx.fetchTrades(symbol))[0].price, 100)
assert.equal((await okx.fetchOHLCV(symbol, '1d'))[0][4], 100)
assert.equal((await okx.fetchTradingFee(symbol)).maker, 0.001)
assert.equal((await okx.watchTrades(symbol))[0].price, 100)

// ccxt does not tell when it has subscribed, so orders are placed until it reports one.
let updates
const watching = okx.watchOrders(symbol).then((orders) => (updates = orders))
while (!updates) {
  const { id } = await okx.createOrder(symbol, 'limit', 'buy', 1, 90)
  assert.deepEqual((await okx.fetchOpenOrders(symbol)).map((o) => [o.id, o.price, o.amount]), [[id, 90, 1]])
  assert.equal((await okx.fetchBalance()).USDT.used, 90)
  await okx.cancelOrder(id, symbol)
  assert.equal((await okx.fetchOrder(id, symbol)).status, 'canceled')
  await assert.rejects(okx.cancelOrder(id, symbol), ccxt.OrderNotFound)
}
await watching
assert.equal(updates[0].price, 90)

const bought = await okx.fetchOrder((await okx.createOrder(symbol, 'market', 'buy', 2)).id, symbol)
assert.deepEqual([bought.status, bought.filled, bought.average, bought.fee.cost], ['closed', 2, 100, 0.002])
assert.deepEqual((await okx.fetchMyTrades(symbol)).map((t) => [t.order, t.amount, t.takerOrMaker]), [[bought.id, 2, 'taker']])
assert.deepEqual((await okx.fetchClosedOrders(symbol)).map((o) => o.id), [bought.id])
assert.equal((await okx.fetchBalance()).BTC.free, 1.998)

for (const [ordType, prices] of Object.entries({ conditional: { stopLossPrice: 90 }, oco: { stopLossPrice: 90, takeProfitPrice: 110 } })) {
  const { id } = await okx.createOrder(symbol, 'market', 'sell', 1, undefined, prices)
  assert.deepEqual((await okx.fetchOpenOrders(symbol, undefined, undefined, { ordType })).map((o) => [o.id, o.stopLossPrice]), [[id, 90]])
  await okx.cancelOrder(id, symbol, { trigger: true })
  assert.equal((await okx.fetchOrder(id, symbol, { trigger: true })).status, 'canceled')
}

await assert.rejects(okx.createOrder(symbol, 'limit', 'buy', 5000, 90), ccxt.InsufficientFunds)
await assert.rejects(new ccxt.okx({ ...key, urls, secret: 'other' }).fetchBalance(), ccxt.AuthenticationError)
await okx.close()
