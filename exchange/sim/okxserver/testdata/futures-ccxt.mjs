// Trades a swap and an X-Perp with ccxt's class okx. Arguments: the URL of the simulated exchange, and the path of the library.
import assert from 'node:assert/strict'

const [url, library] = process.argv.slice(2)
const ccxt = (await import(library)).default
const key = { apiKey: 'hedgehog-sim', secret: 'hedgehog-sim-secret', password: 'hedgehog-sim-passphrase' }
const okx = new ccxt.okx({ ...key, urls: { api: { rest: url } } })
await okx.loadMarkets()
const marginMode = 'isolated'

for (const id of ['BTC-USDT-SWAP', 'BTC-USD_UM_XPERP-310404']) {
  const { symbol, contractSize } = okx.market(id)
  const contracts = 0.5 / contractSize
  await okx.setLeverage(2, symbol, { marginMode, posSide: 'net' })
  await okx.createOrder(symbol, 'market', 'buy', contracts, undefined, { marginMode, stopLoss: { triggerPrice: 90 } })
  const [p] = await okx.fetchPositions([symbol])
  assert.deepEqual([p.side, p.contracts, p.leverage, p.marginMode, p.entryPrice], ['long', contracts, 2, marginMode, 100])
  const [attached] = await okx.fetchOpenOrders(symbol, undefined, undefined, { ordType: 'conditional' })
  const moved = await okx.createOrder(symbol, 'market', 'sell', contracts, undefined, { marginMode, reduceOnly: true, stopLossPrice: 95 })
  await okx.cancelOrder(attached.id, symbol, { trigger: true })
  await okx.createOrder(symbol, 'market', 'sell', contracts, undefined, { marginMode, reduceOnly: true })
  await okx.cancelOrder(moved.id, symbol, { trigger: true })
  assert.deepEqual((await okx.fetchMyTrades(symbol)).map((t) => t.fee.cost), [0.025, 0.025])
}
assert.deepEqual(await okx.fetchPositions(), [])
