package integration_test

import (
	"flag"
	"log"
	"os"
	"path"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"hedgehog/node/process/worker"
	"hedgehog/strategy/script"
)

// shortTests are the tests that -short runs, unless -run names others. make test-slow runs the whole package.
var shortTests = []func(*testing.T){
	// Trading
	TestNodeTradesOnTheEmbeddedExchangeByDefault,
	TestTradingResumesWithItsPositionsAfterARestart,
	TestOrderIsReplicatedBeforeItIsSent,
	TestOrderWithARequestIDIsPlacedOnce,
	TestBudgetAboveTheBalanceIsRefused,
	TestRealizedAndUnrealizedProfit,
	TestBasketTradesWithinItsPlaces,
	TestScriptTradesInItsVersionUntilItIsChanged,
	TestSignalsTradeTheSameAsInABacktest,
	TestBacktestOnStoredTrades,
	TestAccountAtOKXStartsOnlyWhatItMayTrade,
	TestRealFuturesGetNoOrders,

	// Halts
	TestOrdersByHandHaltAndReconcile,
	TestNoOrderByHandIsAcceptedAfterAHalt,
	TestHaltOutlivesReplicasThatLackIt,

	// Clusters and failovers
	TestNodesWithTheSameConfigurationFoundOneCluster,
	TestMachineJoinsWithAToken,
	TestSymbolsAreDistributedAndMoveWhenANodeLeaves,
	TestDrainedNodeHandsOverItsSymbols,
	TestLossesCountThroughAFailover,
	TestShortPositionSurvivesAFailoverAndARestart,
	TestStopIsSoldWithin15SecondsWhenItsOwnerLosesTheExchange,
	TestRecoverAClusterFromOneNode,
	TestRestoredClusterAdoptsOrdersThatTheBackupDoesNotKnow,

	// The API, and lists that must stay complete
	TestInvalidRequestsAreRefusedWithAReason,
	TestTokensAreValidOnEveryNodeUntilRevoked,
	TestResponsesMatchTheOpenAPIDescription,
	TestAuditTestsCoverTheRouteTable,
	TestDashboardAlertsAndDocumentationMatchTheMetrics,
	TestEveryKindOfProblemHasACase,
}

func TestMain(m *testing.M) {
	script.Main()
	worker.Main(worker.Normal)
	flag.Parse()
	if run := flag.Lookup("test.run").Value; testing.Short() && run.String() == "" {
		if err := run.Set(patternOfTests(shortTests)); err != nil {
			log.Fatal(err)
		}
	}
	os.Exit(m.Run())
}

// patternOfTests returns the value of -run that selects the tests.
func patternOfTests(tests []func(*testing.T)) string {
	var names []string
	for _, test := range tests {
		qualified := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name()
		names = append(names, strings.TrimPrefix(path.Ext(qualified), "."))
	}
	return "^(" + strings.Join(names, "|") + ")$"
}
