package okxserver

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/socket"
)

// paths has the path of each channel. The channel "trades" may combine trades, but never does so here.
var paths = map[string]string{"trades": public, wire.ChannelTrades: business, wire.ChannelOrders: private, wire.ChannelAlgos: business}

// anyType subscribes to the orders of all instTypes.
const anyType = "ANY"

// channel returns a function that subscribes to the channel of arg, and returns one that cancels the subscription.
func (c *session) channel(arg wire.Arg) (start func() (cancel func()), refused *wire.Error) {
	engine := c.server.engine
	symbol, err := c.server.symbol(arg.InstID)
	ofAccount := arg.Channel == wire.ChannelOrders || arg.Channel == wire.ChannelAlgos
	knownType := slices.Contains([]string{wire.Spot, wire.Swap, wire.Futures, anyType}, arg.InstType)
	switch {
	case paths[arg.Channel] != c.path, err != nil && (!ofAccount || arg.InstID != ""), ofAccount && !knownType:
		return nil, refusal(wire.CodeUnknownChannel, fmt.Sprintf("Wrong URL or channel:%.50s,instId:%.50s doesn't exist. Please use the correct URL, channel and parameters referring to API document.", arg.Channel, arg.InstID))
	case !ofAccount:
		return func() func() {
			cancel, err := engine.SubscribeTrades(symbol.Name, tradeFeed{c.Conn, arg, c.server, symbol})
			if err != nil { // no longer listed
				return func() {}
			}
			return cancel
		}, nil
	case c.account == "":
		return nil, refusal(wire.CodeNotLoggedIn, "Please log in.")
	}
	return func() func() {
		return engine.SubscribeReports(c.account, func(r sim.Report) {
			if arg.InstID == "" || r.Update.Symbol == symbol.Name {
				c.SendLater(func() [][]byte { return c.server.frames(arg, &r) })
			}
		})
	}, nil
}

// tradeFeed implements sim.TradeListener for the subscription to a channel of trades.
type tradeFeed struct {
	*socket.Conn
	arg    wire.Arg
	server *Server
	symbol exchange.Symbol
}

// Trade queues the trade.
func (f tradeFeed) Trade(t *exchange.TradeEvent) {
	f.SendLater(func() [][]byte { return [][]byte{push(f.arg, f.server.tradeOf(f.symbol, t))} })
}

// push returns the frame with an item of a channel.
func push(arg wire.Arg, item any) []byte {
	return encode(wire.Frame{Arg: arg, Data: encode([]any{item})})
}

// frames returns the frames of a channel for the change of an order.
func (s *Server) frames(arg wire.Arg, r *sim.Report) [][]byte {
	symbol, ok := s.engine.LastRules(r.Update.Symbol) // a delisting must not swallow the reports before it
	subscribed := arg.InstType == anyType || arg.InstType == instType(symbol)
	if !ok || !subscribed {
		return nil
	}
	var frames [][]byte
	if v := s.view(r.Account, symbol); arg.Channel == wire.ChannelOrders {
		frames = convert(v.orderUpdates(r.Update), func(o wire.Order) []byte { return push(arg, orderItem(o, r)) })
	} else if legs := v.changedAlgo(r); legs != nil {
		frames = append(frames, push(arg, algoItem(v.algo(legs), r)))
	}
	if s.faults.Current().RepeatFrames {
		return append(frames, frames...)
	}
	return frames
}

// orderUpdates returns the items of the channel "orders" for an update. A market order has its last fill while it
// is still partially filled.
func (v view) orderUpdates(u sim.Update) []wire.Order {
	if !placed(u.Order) {
		return nil
	}
	plain := v.order(u.Order)
	plain.TradeID, plain.FillPrice, plain.FillSize, plain.FillTime, plain.FillFee = "", "", "0", "", "0"
	if plain.AvgPrice == "" {
		plain.AvgPrice = "0"
	}
	if len(u.Fills) == 0 {
		return []wire.Order{plain}
	}
	f, filled := u.Fills[0], plain
	v.showFill(&filled, u.Order, f)
	filled.FillFee, filled.FillFeeCcy = tradingFee(u.Order, f).Neg().String(), f.CommissionAsset
	filled.ExecType = execType(f)
	if u.Status != exchange.Filled || u.Type.HasPrice() {
		return []wire.Order{filled}
	}
	filled.State = wire.StatePartiallyFilled
	return []wire.Order{filled, plain}
}

// changedAlgo returns the legs of the algo order whose state a report changes, or nil.
func (v view) changedAlgo(r *sim.Report) []sim.Order {
	o := r.Update.Order
	fired := placed(o) && r.Execution == sim.ExecutionNew || !placed(o) && failCode(o) != ""
	if !o.Type.HasStopPrice() || !fired && (placed(o) || follows(o)) {
		return nil
	}
	legs := v.legs(v.head(o))
	if len(legs) > 1 && o.ExpiryReason == sim.OCOTrigger { // the report of the other leg follows
		return nil
	}
	for i := range legs { // they may have changed since
		if legs[i].ID == o.ID {
			legs[i] = o
		} else {
			legs[i].Status, legs[i].WorkingTime, legs[i].ExpiryReason = exchange.New, 0, ""
		}
	}
	return legs
}
