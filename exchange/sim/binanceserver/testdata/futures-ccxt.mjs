// Trades a perpetual at the simulated exchange at the URL argv[2] with ccxt, which is imported from the file argv[3].
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'

const { default: ccxt } = await import(pathToFileURL(process.argv[3]))
const http = process.argv[2], ws = http.replace(/^http/, 'ws'), symbol = 'LTC/USDT:USDT'

const exchange = new ccxt.pro.binanceusdm({ apiKey: 'hedgehog-sim', secret: 'hedgehog-sim-secret', enableRateLimit: false })
// All of ccxt's addresses lead to the simulated exchange.
function redirect(urls) {
  for (const [name, url] of Object.entries(urls)) {
    if (typeof url === 'string') urls[name] = url.replace(/^https:\/\/[^/]+/, http).replace(/^wss:\/\/[^/]+/, ws)
    else redirect(url)
  }
}
redirect(exchange.urls.api)
await exchange.loadHttpProxyAgent() // needed for ws:// without TLS

const cause = (action, value) => fetch(`${http}/test/${action}/${value}`)

// until repeats an action until a promise of ccxt is resolved. ccxt does not tell when it has subscribed.
async function until(promise, action) {
  let result
  promise.then((value) => (result = value))
  while (!result) await action().then(() => exchange.sleep(20))
  return result
}

const market = (await exchange.loadMarkets())[symbol]
assert.deepEqual([market.swap, market.linear, market.precision.price, market.limits.cost.min], [true, true, 0.01, 5])
assert.equal((await until(exchange.watchTrades(symbol, undefined, undefined, { name: 'aggTrade' }), () => cause('trade', 100))).at(-1).price, 100)
assert.equal((await exchange.fetchTrades(symbol)).at(-1).price, 100)
assert.equal((await exchange.fetchOHLCV(symbol, '1m')).at(-1)[4], 100)
assert.equal((await exchange.fetchFundingRate(symbol)).markPrice, 100)
assert.equal((await exchange.fetchFundingRateHistory(symbol)).at(-1).fundingRate, 0.0001)
assert.equal((await exchange.fetchTradingFee(symbol)).taker, 0.0005)
assert.equal((await exchange.fetchPositionMode(symbol)).hedged, false)

await exchange.setMarginMode('isolated', symbol)
await exchange.setLeverage(4, symbol)
assert.equal((await exchange.fetchLeverage(symbol)).longLeverage, 4)

await until(exchange.watchOrders(symbol), async () => {
  const { id } = await exchange.createOrder(symbol, 'limit', 'buy', 1, 50)
  assert.equal((await exchange.cancelOrder(id, symbol)).status, 'canceled')
})
await assert.rejects(exchange.createOrder(symbol, 'market', 'sell', 100), /-2019/) // ccxt knows the codes of futures only at Binance's hosts
const fills = exchange.watchMyTrades(symbol)
const entry = await exchange.createOrder(symbol, 'market', 'sell', 2)
assert.deepEqual([entry.status, entry.filled], ['closed', 2])
assert.equal((await fills).at(-1).fee.cost, 0.1)
const [position] = await exchange.fetchPositions([symbol])
assert.deepEqual([position.side, position.contracts, position.marginMode, position.entryPrice], ['short', 2, 'isolated', 100])
assert.equal((await exchange.fetchBalance()).USDT.free, 949.9)

const stop = (price) => exchange.createOrder(symbol, 'market', 'buy', 2, undefined, { stopLossPrice: price, reduceOnly: true })
const first = await stop(110), second = await stop(105)
await exchange.cancelOrder(first.id, symbol, { trigger: true })
assert.deepEqual((await exchange.fetchOpenOrders(symbol, undefined, undefined, { trigger: true })).map((o) => o.triggerPrice), [105])
await cause('fund', 0.001)
assert.equal((await exchange.fetchFundingHistory(symbol))[0].amount, 0.2)
await cause('trade', 106)
assert.equal((await exchange.fetchOrder(second.id, symbol, { trigger: true })).status, 'closed')
assert.deepEqual((await exchange.fetchMyTrades(symbol)).map((t) => t.price), [100, 106])
assert.equal((await exchange.fetchClosedOrders(symbol)).length, 2)
assert.deepEqual(await exchange.fetchPositions([symbol]), [])
assert.equal((await exchange.fetchBalance()).USDT.total, 987.994)
await assert.rejects(exchange.createOrder(symbol, 'market', 'buy', 2, undefined, { reduceOnly: true }), /-2022/)
process.exit()
