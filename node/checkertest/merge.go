package checkertest

import (
	"cmp"

	"hedgehog/exchange"
)

// storedData holds the orders, fills and positions from the databases of all nodes,
// indexed for the checks.
type storedData struct {
	all    *orderSet            // merged from all nodes
	byNode map[string]*orderSet // of each node
	latest Database             // the one that has applied the most log entries
}

// orderSet holds stored orders and fills.
type orderSet struct {
	node   string
	orders map[orderKey]exchange.Order
	fills  map[orderKey]map[int64]exchange.Fill // by trade id
}

type orderKey struct {
	symbol string
	id     int64
}

func (k orderKey) compare(o orderKey) int {
	return cmp.Or(cmp.Compare(k.symbol, o.symbol), cmp.Compare(k.id, o.id))
}

func newOrderSet(node string) *orderSet {
	return &orderSet{node: node, orders: make(map[orderKey]exchange.Order), fills: make(map[orderKey]map[int64]exchange.Fill)}
}

func mergeDatabases(databases []Database) storedData {
	data := storedData{all: newOrderSet("no node"), byNode: make(map[string]*orderSet)}
	for _, db := range databases {
		data.byNode[db.Node] = newOrderSet(db.Node)
		data.all.add(db)
		data.byNode[db.Node].add(db)
		if db.Index >= data.latest.Index {
			data.latest = db
		}
	}
	return data
}

// add adds the database's fills and the latest version of each of its orders.
func (set *orderSet) add(db Database) {
	for _, o := range db.Orders {
		key := orderKey{o.Symbol, o.ID}
		if known, there := set.orders[key]; !there || o.Supersedes(&known) {
			set.orders[key] = o
		}
	}
	for _, f := range db.Fills {
		key := orderKey{f.Symbol, f.OrderID}
		if set.fills[key] == nil {
			set.fills[key] = make(map[int64]exchange.Fill)
		}
		set.fills[key][f.TradeID] = f
	}
}
