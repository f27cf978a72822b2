// Uses the simulated exchange at the URL argv[2] with Binance's SDK for USDⓈ-M futures, which is imported from the file argv[3].
// Each answer may have only fields that the SDK's types declare.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

const { DerivativesTradingUsdsFutures } = await import(pathToFileURL(process.argv[3]))
const http = process.argv[2], symbol = 'LTCUSDT', recvWindow = 5000
const client = new DerivativesTradingUsdsFutures({
  configurationRestAPI: { apiKey: 'hedgehog-sim', apiSecret: 'hedgehog-sim-secret', basePath: http, timeout: 30_000, retries: 0, proxy: false },
  configurationWebsocketStreams: { wsURL: http.replace(/^http/, 'ws') },
})

const types = readFileSync(process.argv[3].replace(/mjs$/, 'd.mts'), 'utf8').replace(/\/\*\*.*?\*\//gs, '')
// conforms checks the names and kinds of an object's fields against the SDK's interface, and returns the object.
function conforms(name, value) {
  const body = types.match(new RegExp(`interface ${name}(\\$1)? \\{(.*?)\\n\\}`, 's'))[2]
  for (const [field, content] of Object.entries(value)) {
    const declared = body.match(new RegExp(`\\s'?${field}'?\\?: (.*);`))?.[1]
    assert.ok(declared, `${name} has no ${field}`)
    assert.ok(typeof content === 'object' || declared.includes(typeof content), `${name}.${field} is ${declared}, not ${typeof content}`)
  }
  return value
}

const call = async (method, parameters) => (await client.restAPI[method](parameters)).data()
const one = async (type, method, parameters) => conforms(type, await call(method, parameters))
const list = async (type, method, parameters) => (await call(method, parameters)).map((row) => conforms(type + 'ResponseInner', row))
const refused = (code, method, parameters) => assert.rejects(call(method, parameters), (e) => (assert.equal(e.code, code, e.message), true))
const cause = (action, value = 0) => fetch(`${http}/test/${action}/${value}`)
const order = (side, quantity, more) => ({ symbol, side, type: 'MARKET', quantity, newOrderRespType: 'RESULT', recvWindow, ...more })
const stop = (clientAlgoId, triggerPrice) =>
  ({ algoType: 'CONDITIONAL', symbol, side: 'SELL', type: 'STOP_MARKET', quantity: 2, triggerPrice, workingType: 'CONTRACT_PRICE', reduceOnly: 'true', clientAlgoId, recvWindow })
const position = async () => (await list('PositionInformationV3', 'positionInformationV3', { symbol }))[0]
const wallet = async () => Number((await call('futuresAccountBalanceV3')).find((b) => b.asset === 'USDT').balance)

const events = []
// received waits for an event, and causes one with again in the meantime.
async function received(wanted, again) {
  for (const start = Date.now(); !events.some(wanted); await new Promise((resolve) => setTimeout(resolve, 10))) {
    assert.ok(Date.now() - start < 20_000, `no event ${wanted} in ${JSON.stringify(events)}`)
    await again?.()
  }
  return events.find(wanted)
}

const streams = await client.websocketStreams.connect()
const { listenKey } = await call('startUserDataStream')
const record = (event) => events.push(event)
streams.userData(listenKey).on('message', record)
streams.aggregateTradeStreams({ symbol }).on('message', record)
streams.markPriceStream({ symbol, updateSpeed: '1s' }).on('message', record)

async function marketData() {
  const info = await one('ExchangeInformationResponse', 'exchangeInformation')
  assert.deepEqual(info.symbols.map((s) => conforms('ExchangeInformationResponseSymbolsInner', s).symbol), [symbol])
  info.symbols[0].filters.forEach((f) => conforms('ExchangeInformationResponseSymbolsInnerFiltersInner', f))
  const trade = () => cause('trade', 100)
  assert.equal(conforms('AggregateTradeStreamsResponse', await received((e) => e.e === 'aggTrade', trade)).p, '100')
  assert.equal(Number(conforms('MarkPriceStreamResponse', await received((e) => e.e === 'markPriceUpdate', trade)).p), 100)
  assert.deepEqual((await list('CompressedAggregateTradesList', 'compressedAggregateTradesList', { symbol, fromId: 1, limit: 2 })).map((t) => t.a), [1, 2])
  assert.equal(Number((await call('klineCandlestickData', { symbol, interval: '1m', limit: 1500 })).at(-1)[4]), 100)
  assert.equal((await one('SymbolPriceTickerV2Response1', 'symbolPriceTickerV2', { symbol })).price, '100')
  assert.ok((await one('MarkPriceResponse1', 'markPrice', { symbol })).nextFundingTime > Date.now() - 60_000)
  assert.equal(Number((await list('GetFundingRateHistory', 'getFundingRateHistory', { symbol, limit: 3 }))[2].fundingRate), 0.0001)
}

async function settings() {
  assert.equal((await one('FuturesAccountConfigurationResponse', 'futuresAccountConfiguration')).dualSidePosition, false)
  await call('changeMarginType', { symbol, marginType: 'ISOLATED' })
  await refused(-4046, 'changeMarginType', { symbol, marginType: 'ISOLATED' })
  await one('ChangeInitialLeverageResponse', 'changeInitialLeverage', { symbol, leverage: 5 })
  const [config] = await list('SymbolConfiguration', 'symbolConfiguration', { symbol })
  assert.deepEqual([config.marginType, config.leverage], ['ISOLATED', 5])
  const [{ brackets }] = await call('notionalAndLeverageBrackets', { symbol })
  assert.equal(conforms('NotionalAndLeverageBracketsResponse1InnerBracketsInner', brackets[0]).maintMarginRatio, 0.02)
  assert.equal(Number((await one('UserCommissionRateResponse', 'userCommissionRate', { symbol })).takerCommissionRate), 0.0005)
  assert.equal((await call('startUserDataStream')).listenKey, listenKey)
  assert.equal((await call('keepaliveUserDataStream')).listenKey, listenKey)
  let n = 0 // the SDK does not tell when it has subscribed
  await received((e) => e.e === 'ALGO_UPDATE', async () => {
    const { algoId } = await call('newAlgoOrder', stop('probe' + n++, 50))
    await one('CancelAlgoOrderResponse', 'cancelAlgoOrder', { algoId })
  })
}

async function entryAndExit() {
  await refused(-2022, 'newOrder', order('SELL', 1, { reduceOnly: 'true' }))
  await refused(-4164, 'newOrder', order('BUY', 0.01))
  await refused(-2019, 'newOrder', order('BUY', 100))
  await refused(-4120, 'newOrder', order('SELL', 1, { type: 'STOP_MARKET' }))
  const entry = await one('NewOrderResponse', 'newOrder', order('BUY', 2, { newClientOrderId: 'entry' }))
  assert.equal(entry.status, 'FILLED')
  const { o } = await received((e) => e.o?.c === 'entry' && e.o.X === 'FILLED')
  assert.deepEqual([conforms('OrderTradeUpdateO', o).i, Number(o.L), Number(o.n)], [entry.orderId, 100, 0.1])
  conforms('AccountUpdateAPInner', (await received((e) => e.e === 'ACCOUNT_UPDATE')).a.P[0])
  const p = await position()
  assert.deepEqual([p.positionAmt, p.entryPrice, p.isolatedWallet].map(Number), [2, 100, 40])
  assert.ok(Math.abs(p.liquidationPrice - (40 - 200) / (2 * 0.02 - 2)) < 1e-6)
  const account = await one('AccountInformationV3Response', 'accountInformationV3')
  conforms('AccountInformationV3ResponsePositionsInner', account.positions[0])
  assert.equal(Number(conforms('AccountInformationV3ResponseAssetsInner', account.assets[0]).availableBalance), 959.9)
  await refused(-4161, 'changeInitialLeverage', { symbol, leverage: 2 })
  await cause('fund', 0.001)
  await cause('trade', 110)
  const exit = await call('newOrder', order('SELL', 5, { reduceOnly: 'true', newClientOrderId: 'exit' }))
  assert.deepEqual([exit.status, Number(exit.origQty)], ['FILLED', 2])
  assert.equal(Number((await one('QueryOrderResponse', 'queryOrder', { symbol, origClientOrderId: 'exit' })).avgPrice), 110)
  assert.equal(await position(), undefined)
  assert.equal(await wallet(), 1019.59) // 20 of profit, 0.21 of fees, 0.2 of funding
  await cause('trade', 100)
}

async function stops() {
  await call('newOrder', order('BUY', 2))
  await refused(-2021, 'newAlgoOrder', stop('above', 101))
  const { algoId } = await one('NewAlgoOrderResponse', 'newAlgoOrder', stop('stop', 95.5))
  await refused(-4116, 'newAlgoOrder', stop('stop', 95.5))
  assert.equal((await list('CurrentAllAlgoOpenOrders', 'currentAllAlgoOpenOrders')).length, 1)
  assert.deepEqual(await call('currentAllOpenOrders', { symbol }), [])
  await refused(-2013, 'queryOrder', { symbol, origClientOrderId: 'stop' })
  await cause('deleverage', 0.5)
  await cause('trade', 95)
  const finished = conforms('AlgoUpdateO', (await received((e) => e.o?.caid === 'stop' && e.o.X === 'FINISHED')).o)
  const algo = await one('QueryAlgoOrderResponse', 'queryAlgoOrder', { algoId })
  assert.deepEqual([algo.actualOrderId, Number(algo.quantity)], [finished.ai, 2])
  const [fill] = await list('AccountTradeList', 'accountTradeList', { symbol, orderId: Number(algo.actualOrderId) })
  assert.deepEqual([fill.qty, fill.price, fill.realizedPnl].map(Number), [1.5, 95, -7.5])
  await refused(-2011, 'cancelAlgoOrder', { algoId })
  assert.equal((await list('QueryAllAlgoOrders', 'queryAllAlgoOrders', { symbol })).at(-1).algoStatus, 'FINISHED')
  await cause('trade', 100)
}

async function reversalAndLiquidation() {
  await call('newOrder', order('BUY', 1))
  await call('newOrder', order('SELL', 3))
  assert.equal(Number((await position()).positionAmt), -2)
  const resting = await call('newOrder', order('BUY', 1, { type: 'LIMIT', price: 90, timeInForce: 'GTX', reduceOnly: 'true' }))
  assert.equal((await one('CancelOrderResponse', 'cancelOrder', { symbol, orderId: resting.orderId })).status, 'CANCELED')
  await cause('mark', 0.18)
  await received((e) => e.o?.c?.startsWith('autoclose-'))
  assert.deepEqual((await call('usersForceOrders', { symbol })).map((o) => o.clientOrderId.split('-')[0]), ['adl_autoclose', 'autoclose'])
  assert.equal(Number((await call('getIncomeHistory', { incomeType: 'INSURANCE_CLEAR' }))[0].income), -2.95)
  const income = (await list('GetIncomeHistory', 'getIncomeHistory')).reduce((sum, row) => sum + Number(row.income), 0)
  assert.ok(Math.abs(1000 + income - (await wallet())) < 1e-6)
  const ids = (await list('AllOrders', 'allOrders', { symbol })).map((o) => o.orderId)
  assert.deepEqual(ids, [...new Set(ids)].sort((a, b) => a - b))
}

await marketData()
await settings()
await entryAndExit()
await stops()
await reversalAndLiquidation()
await cause('expire')
await received((e) => e.e === 'listenKeyExpired')
await refused(-1125, 'keepaliveUserDataStream')
process.exit()
