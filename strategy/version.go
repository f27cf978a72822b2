package strategy

// ClusterVersion is a version of the replicated commands and their effects. A log starts at V02. The leader raises it to
// Oldest at once, and further when all members know a later version. The zero value means the current version, as in backtests.
type ClusterVersion int

// Each version is named after the first release that has it. The numbers are stored and never change. No release announces V05Risk
// or V05Scripts, but stored commands have them.
const (
	V02        ClusterVersion = 1
	V03        ClusterVersion = 4
	V05Risk    ClusterVersion = 5
	V05Scripts ClusterVersion = 6
	V05        ClusterVersion = 7
	V06        ClusterVersion = 8
	V07        ClusterVersion = 9
	V10        ClusterVersion = 10
	V11        ClusterVersion = 11
	V12        ClusterVersion = 12
	V13        ClusterVersion = 13
	V14        ClusterVersion = 14
	V15        ClusterVersion = 15
	V16        ClusterVersion = 16
	V17        ClusterVersion = 17
)

const (
	// First is the version of a log without an upgrade.
	First = V02
	// Oldest is the version of the previous release. Nodes that do not know it are refused, and no node trades before the
	// cluster has it. So only the replay of old logs depends on earlier versions.
	Oldest = V16
	// Newest is the version of this release.
	Newest = V17
)

// Gate is a rule that holds from a cluster version on. Entries of the log from before that version replay without the rule.
type Gate ClusterVersion

// Since returns the first version with the rule.
func (g Gate) Since() ClusterVersion { return ClusterVersion(g) }

// Has reports whether a rule holds in a cluster of version v.
func (v ClusterVersion) Has(g Gate) bool { return v == 0 || v >= g.Since() }

// Gates of books and accounts.
const (
	StoppedBooksExit    = Gate(V03) // a stopped book keeps its exits
	PerpetualSymbols    = Gate(V07) // a symbol with the suffix of a perpetual needs settings for one
	OwnExitsStored      = Gate(V10) // a user's exit stays the user's, also if the script declares the same
	RestoredHaltWaits   = Gate(V10) // a later halt keeps the mark of a restore's halt
	RestoreSearchesAll  = Gate(V10) // after a restore, books without a step look for lost orders, also outside baskets
	ScriptsKnowPosition = Gate(V11) // scripts have position.price and take_profit_unless
	AccountSwitches     = Gate(V12) // a change of the account is recorded as a switch
	FormerAccountsKept  = Gate(V13) // the cluster lists the accounts that it has left
	Deals               = Gate(V16) // a position of dca stores its plan, which finishing keeps, and a given pause follows it
	LossesReduceBudget  = Gate(V16) // net losses reduce every budget, and no change of settings undoes them
	FeesInProfit        = Gate(V16) // profits include the commissions in other assets, so loss limits do not deduct them
)

// Gates of risk limits.
const (
	LossLimitsLast       = Gate(V03)     // a loss limit stays in force when the price recovers
	CommissionsPriced    = Gate(V03)     // commissions in other assets count at their price
	DayStartsAtLastPrice = Gate(V05Risk) // a day starts at the last price known before it
	RecoveryExplained    = Gate(V05Risk) // a refusal says that a loss limit was reached earlier, and that resume resets it
	RefusalValues        = Gate(V06)     // a refusal is stored as values, so its wording can change
	PricesAge            = Gate(V06)     // limits know how old the prices of held coins are
	BothLossLimits       = Gate(V10)     // each loss limit that was reached is stored
	Brakes               = Gate(V11)     // losing round trips stop a book's purchases
	PerpetualLimits      = Gate(V12)     // entries have a leverage limit, and with real money need a budget and a loss limit
	RefusedStopIsFree    = Gate(V13)     // the stop of a refused entry does not count for the order rate
	SafetyOrdersVerified = Gate(V15)     // safety orders of a perpetual need a report for real money
	GridsDemoOnly        = Gate(V16)     // a grid on a perpetual takes no real money
	ResumeKeepsLosses    = Gate(V16)     // a resume restarts only the loss limits that were reached
)

// Gates of baskets.
const (
	Baskets             = Gate(V03)     // books can share a budget
	RemaindersCount     = Gate(V05Risk) // what is left of ended positions uses the basket's budget
	TakenSlotsKeepShare = Gate(V05Risk) // a start with fewer slots than are taken does not raise their shares
	GivenSymbolsStart   = Gate(V10)     // the books of given symbols start with the command
	FormerMembersFinish = Gate(V10)     // a basket that resumes lets former members finish their positions
	BasketsStopNow      = Gate(V11)     // a basket can be stopped at once, sold and removed
	FormerSecretKnown   = Gate(V14)     // a basket keeps the hash of its former secret
)

// Gates of portfolios and their signals.
const (
	Portfolios            = Gate(V05) // a basket can have weights
	PlansNeedFreshPrices  = Gate(V06) // old prices expire when a portfolio begins to rebalance
	OverdueSalesAwaited   = Gate(V07) // purchases get the proceeds of overdue sales
	TaskKeepsReason       = Gate(V10) // a new task does not clear the reason why its book has stopped
	ReopeningKeepsExits   = Gate(V10) // a reopened perpetual inherits its exits
	OldExitsSkipped       = Gate(V11) // the exit of a position that a later one has followed is ignored
	WeightsHaveBasis      = Gate(V11) // a signal is judged and sized by the weight that the position stands for
	GivenWeightsKept      = Gate(V11) // a member keeps the weight of its start beside that of signals
	StoppedExitsExpire    = Gate(V11) // a signal that reduces the position of a stopped book expires
	SignalsSeeContext     = Gate(V12) // a signal is judged with the account, the held stop and the signals that have overtaken it
	DepositsAtFullWeights = Gate(V12) // new money is invested at the full weights, also after a part was sold
	PerpetualTrades       = Gate(V12) // a weight with another sign begins another trade
	LastStopKept          = Gate(V13) // a member remembers the latest stop that signals have given
	TiedSignalsOrdered    = Gate(V13) // signals with the same time have one result in any order
	SenderMayHold         = Gate(V14) // a new sender is not assumed to be flat
	RefusedLinksCount     = Gate(V14) // a refused link still says where its sender is
	ExitsHaveDirection    = Gate(V14) // an exit outdates only the direction that it has closed, also for signals that are no links
	LimitNotedInSignal    = Gate(V14) // a signal says that a risk limit has cut its purchase
	DriftSellsAtOnce      = Gate(V15) // a purchase that waits does not hold up a sale for the drift
	IgnoredFieldsRefuse   = Gate(V16) // every portfolio refuses the entries of a signal with ignored fields, and carries out its exits
)

// Gates of the cluster itself.
const (
	NodeClaims        = Gate(V06) // nodes verify each other's identity
	Checkpoints       = Gate(V06) // nodes compare their replicas
	CollectionRecords = Gate(V06) // the cluster records which trades were collected
	AuditLog          = Gate(V07) // commands are recorded in the audit log
)
