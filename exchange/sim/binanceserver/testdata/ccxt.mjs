// Uses the simulated exchange at the URL argv[2] with ccxt, which is imported from the file argv[3].
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'

const { default: ccxt } = await import(pathToFileURL(process.argv[3]))
const http = process.argv[2], ws = http.replace(/^http/, 'ws')

const exchange = new ccxt.pro.binance({
  apiKey: 'hedgehog-sim',
  secret: 'hedgehog-sim-secret',
  enableRateLimit: false,
  options: { fetchMarkets: { types: ['spot'] } },
})
Object.assign(exchange.urls.api, { public: http + '/api/v3', private: http + '/api/v3', sapi: http + '/sapi/v1' })
exchange.urls.api.ws.spot = ws + '/ws/stream' // ccxt takes streams for those of futures without "/stream"
exchange.urls.api.ws['ws-api'].spot = ws + '/ws-api/v3'
await exchange.loadHttpProxyAgent() // needed for ws:// without TLS

const symbol = 'XRP/ETH'

async function marketData() {
  const markets = await exchange.loadMarkets()
  assert.deepEqual(Object.keys(markets).sort(), ['BTC/USDT', symbol])
  assert.equal(markets[symbol].limits.amount.min, 1)

  const trades = await exchange.watchTrades(symbol)
  assert.ok(trades.at(-1).price > 0)
  assert.ok((await exchange.fetchTrades(symbol)).length > 0)
  const [, open, high, low] = (await exchange.fetchOHLCV(symbol, '1m')).at(-1)
  assert.ok(low <= open && open <= high)
  const ticker = await exchange.fetchTicker(symbol)
  assert.ok(ticker.low <= ticker.last && ticker.last <= ticker.high && ticker.bid < ticker.ask)

  for (const interval of ['1w', '1M']) assert.equal((await exchange.fetchOHLCV(symbol, interval)).at(-1)[0] % 86_400_000, 0)
  assert.equal((await exchange.fetchTickers())[symbol].symbol, symbol)
  assert.ok((await exchange.fetchBidsAsks([symbol]))[symbol].bid > 0)
  assert.ok((await exchange.fetchLastPrices([symbol]))[symbol].price > 0)
  assert.equal((await exchange.fetchOrderBook(symbol)).asks.length, 1)
  assert.ok(Math.abs((await exchange.fetchTime()) - Date.now()) < 60_000)
  assert.equal((await exchange.fetchStatus()).status, 'ok')

  assert.ok((await exchange.watchTicker(symbol)).last > 0)
  assert.ok((await exchange.watchTickers())[symbol].last > 0)
  assert.ok((await exchange.watchBidsAsks([symbol]))[symbol].bid > 0)
  assert.ok((await exchange.watchOHLCV(symbol, '1m')).at(-1)[5] > 0)
  assert.ok((await exchange.watchOHLCV(symbol, '1w')).at(-1)[5] > 0)
  assert.equal((await exchange.watchOrderBook(symbol)).bids.length, 1)
  return ticker.last
}

async function fees() {
  assert.equal((await exchange.fetchTradingFee(symbol)).maker, 0.001)
  assert.equal((await exchange.fetchTradingFees())[symbol].taker, 0.001)
}

// reported waits until watchOrders has an order with the client id and the status. It must be called before
// the request that causes it.
async function reported(id, status) {
  const isWanted = (order) => order.clientOrderId === id && order.status === status
  while (!(await exchange.watchOrders(symbol)).some(isWanted));
}

// price returns a valid price at a distance from the last one.
const price = (last, factor) => exchange.priceToPrecision(symbol, last * factor)

async function limitOrders(last) {
  assert.equal((await exchange.fetchBalance()).ETH.total, 100)
  const opened = reported('resting', 'open')
  const { id } = await exchange.createOrder(symbol, 'limit', 'buy', 100, price(last, 0.5), { clientOrderId: 'resting' })
  await opened
  assert.equal((await exchange.fetchOrder(id, symbol)).status, 'open')
  assert.equal((await exchange.fetchOpenOrders(symbol)).length, 1)
  const canceled = reported('resting', 'canceled')
  assert.equal((await exchange.cancelOrder(id, symbol)).status, 'canceled')
  await canceled

  const filled = reported('filled', 'closed')
  await exchange.createOrder(symbol, 'limit', 'buy', 100, price(last, 1.5), { clientOrderId: 'filled' })
  await filled
  const [fill] = await exchange.fetchMyTrades(symbol)
  assert.equal(fill.amount, 100)
  assert.equal((await exchange.fetchBalance()).XRP.total, 10_099.9)
}

async function marketAndStopOrders(last) {
  const bought = await exchange.createOrder(symbol, 'market', 'buy', 100)
  assert.equal(bought.status, 'closed')
  assert.equal(bought.filled, 100)
  const spent = await exchange.createMarketBuyOrderWithCost(symbol, 0.1)
  assert.ok(spent.cost > 0 && spent.cost <= 0.1)

  const stop = await exchange.createOrder(symbol, 'limit', 'sell', 100, price(last, 0.4), { stopLossPrice: price(last, 0.5) })
  const queried = await exchange.fetchOrder(stop.id, symbol)
  assert.equal(queried.status, 'open')
  assert.equal(queried.triggerPrice, Number(price(last, 0.5)))
  const marketStop = await exchange.createOrder(symbol, 'market', 'sell', 100, undefined, { stopLossPrice: price(last, 0.5) })
  assert.equal((await exchange.fetchOpenOrders(symbol)).length, 2)
  assert.equal((await exchange.cancelOrder(stop.id, symbol)).status, 'canceled')
  assert.equal((await exchange.cancelAllOrders(symbol))[0].id, marketStop.id)
}

async function replacedAndImmediateOrders(last) {
  const { id } = await exchange.createOrder(symbol, 'limit', 'buy', 100, price(last, 0.5))
  const edited = await exchange.editOrder(id, symbol, 'limit', 'buy', 200, price(last, 0.4))
  assert.equal(edited.amount, 200)
  assert.equal((await exchange.fetchOrder(id, symbol)).status, 'canceled')
  await exchange.cancelOrder(edited.id, symbol)
  await assert.rejects(exchange.cancelOrder(edited.id, symbol), ccxt.OrderNotFound)

  const order = (side, factor, params) => exchange.createOrder(symbol, 'limit', side, 100, price(last, factor), params)
  assert.equal((await order('buy', 1.5, { timeInForce: 'IOC' })).status, 'closed')
  assert.equal((await order('sell', 1.5, { timeInForce: 'FOK', selfTradePreventionMode: 'EXPIRE_TAKER' })).status, 'expired')
  await order('sell', 1.5, { postOnly: true })
  await exchange.cancelAllOrders(symbol)

  const orders = await exchange.fetchOrders(symbol)
  assert.ok(orders.length > 5)
  assert.ok((await exchange.fetchClosedOrders(symbol)).length > 0)
  assert.ok((await exchange.fetchCanceledOrders(symbol)).length > 0)
  const closed = orders.find((o) => o.status === 'closed')
  assert.equal((await exchange.fetchOrderTrades(closed.id, symbol))[0].order, closed.id)
}

async function ordersOnTheWebSocketAPI(last) {
  const fill = exchange.watchMyTrades(symbol), balance = exchange.watchBalance()
  const { id } = await exchange.createOrderWs(symbol, 'limit', 'buy', 100, price(last, 0.5))
  assert.equal((await exchange.fetchOrderWs(id, symbol)).status, 'open')
  assert.equal((await exchange.fetchOpenOrdersWs(symbol)).length, 1)
  const edited = await exchange.editOrderWs(id, symbol, 'limit', 'buy', 200, price(last, 0.4))
  await exchange.cancelOrderWs(edited.id, symbol)
  await exchange.createOrderWs(symbol, 'market', 'buy', 100)
  assert.equal((await fill).at(-1).side, 'buy')
  assert.ok((await balance).XRP.total > 0)
  assert.ok((await exchange.fetchBalanceWs()).info.balances.length > 0) // ccxt does not convert the answer
  assert.ok((await exchange.fetchOrdersWs(symbol)).length > 0)
  assert.ok((await exchange.fetchMyTradesWs(symbol)).length > 0)
}

// ccxt has no method of its own for order lists.
async function orderLists(last) {
  const oco = { symbol: exchange.marketId(symbol), side: 'SELL', quantity: '100', price: price(last, 1.5), stopPrice: price(last, 0.5), listClientOrderId: 'pair' }
  assert.equal((await exchange.privatePostOrderOco(oco)).listOrderStatus, 'EXECUTING')
  assert.equal((await exchange.privateGetOpenOrderList()).length, 1)
  assert.equal((await exchange.privateDeleteOrderList({ symbol: oco.symbol, listClientOrderId: 'pair' })).listOrderStatus, 'ALL_DONE')
}

const last = await marketData()
await fees()
await exchange.ensureUserDataStreamWsSubscribeSignature()
await limitOrders(last)
await marketAndStopOrders(last)
await replacedAndImmediateOrders(last)
await ordersOnTheWebSocketAPI(last)
await orderLists(last)
await exchange.close()
