// Trades a swap and an X-Perp with the package okx-api. Arguments: the URL of the simulated exchange, and the path of the library.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'

const [url, library] = process.argv.slice(2)
const { RestClient } = createRequire(import.meta.url)(library)
const okx = new RestClient({ apiKey: 'hedgehog-sim', apiSecret: 'hedgehog-sim-secret', apiPass: 'hedgehog-sim-passphrase', baseUrl: url })

for (const instType of ['SWAP', 'FUTURES']) {
  const [{ instId, ctVal }] = await okx.getInstruments({ instType })
  const order = { instId, tdMode: 'isolated', sz: String(0.5 / ctVal) }
  const exit = { ...order, side: 'sell', reduceOnly: true }
  await okx.setLeverage({ instId, lever: '2', mgnMode: 'isolated' })
  await okx.submitOrder({ ...order, side: 'buy', ordType: 'market', attachAlgoOrds: [{ attachAlgoClOrdId: 's', slTriggerPx: '90', slOrdPx: '-1' }] })
  const [p] = await okx.getPositions({ instType })
  assert.deepEqual([p.pos, p.lever, p.margin], [order.sz, '2', '25'])
  const [attached] = await okx.getAlgoOrderDetails({ algoClOrdId: 's' })
  const [moved] = await okx.placeAlgoOrder({ ...exit, ordType: 'conditional', slTriggerPx: '95', slOrdPx: '-1' })
  await okx.cancelAlgoOrder([{ instId, algoId: attached.algoId }])
  await okx.submitOrder({ ...exit, ordType: 'market' })
  await okx.cancelAlgoOrder([{ instId, algoId: moved.algoId }])
  assert.deepEqual((await okx.getBills({ instType })).map((b) => b.fee), ['-0.025', '-0.025'])
}
assert.deepEqual(await okx.getPositions(), [])
