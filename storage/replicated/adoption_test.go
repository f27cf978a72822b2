package replicated_test

import (
	"errors"
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// adoption returns the start of a manual book with coins that have cost 3, and are worth 2. Its node has found 10 free coins of X.
func (l *basketLog) adoption(id, symbol, quantity string) replicated.Command {
	l.t.Helper()
	book := strategy.DefaultSettings(manual.Name)
	market := strategy.Market{Symbol: exchange.Symbol{Name: symbol}, Price: dec("2")}
	a, err := manual.Definition.Adopt(&book, market, strategy.Coins{Quantity: dec(quantity), Price: dec("3")}, l.now)
	if err != nil {
		l.t.Fatal(err)
	}
	part := replicated.AdoptedSymbol{Symbol: symbol, BaseAsset: "X", QuoteAsset: "USDT", Adoption: a, Free: dec("10")}
	return settings(replicated.SettingsChange{Symbols: []string{symbol}, Book: manual.Name, Trading: []byte(`{"status":"on"}`),
		Adoption: &replicated.Adoption{RequestID: id, Time: l.now, Symbols: []replicated.AdoptedSymbol{part}}})
}

func TestLogGivesCoinsOnlyOnce(t *testing.T) {
	l := newBasketLog(t)
	l.must(l.adoption("a", "A", "6"))
	l.refuses(l.adoption("a", "B", "1"), "carried out before")
	l.refuses(l.adoption("b", "A", "1"), "takes no more coins")
	l.refuses(l.adoption("b", "B", "5"), "only 4 are free") // another symbol of the same coin
	later := l.adoption("b", "B", "10")
	later.Settings.Adoption.Symbols[0].Seen = dec("6")
	l.must(later)

	state, positions, err := l.Replicated.Book(t.Context(), "A", manual.Name)
	if err != nil || len(positions) != 1 || fmt.Sprint(state.Totals.Held, state.Totals.Cash, state.Revision) != "6 -18 1" {
		t.Errorf("the book is %+v with %d positions, %v; want one with 6 coins for 18", state, len(positions), err)
	}
	s, err := l.Replicated.Settings(t.Context(), "A")
	if book, _ := s.Book(manual.Name); err != nil || book.Adopted != l.now {
		t.Errorf("the settings are %+v, %v; want the time of the adoption, which restarts the trader", book, err)
	}
}

func TestBookThatMayLackOrdersTakesNoCoins(t *testing.T) {
	l := newBasketLog(t)
	state := strategy.BookState{Symbol: "A", Book: manual.Name, Epoch: 1, Revision: 1, Generation: 1, Totals: strategy.Totals{Asset: "USDT"}}
	l.must(replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{BookState: state}}})
	if err := l.Replicated.StartGeneration(t.Context(), 5); err != nil {
		t.Fatal(err)
	}
	l.refuses(l.adoption("a", "A", "1"), "since a restore")
}

func TestRealMoneyMustBeAllowedBeforeCoinsAreTaken(t *testing.T) {
	l := newBasketLog(t)
	l.must(replicated.Command{Account: &replicated.AccountChange{Account: replicated.Account{Exchange: "binance", Money: strategy.RealMoney}}})
	l.refuses(l.adoption("a", "A", "1"), "allow-real-money")
}

func TestInvalidAdoptionsAreNotEncoded(t *testing.T) {
	l := newBasketLog(t)
	for name, spoil := range map[string]func(*replicated.SettingsChange, *replicated.AdoptedSymbol){
		"no id":          func(c *replicated.SettingsChange, _ *replicated.AdoptedSymbol) { c.Adoption.RequestID = "" },
		"no symbols":     func(c *replicated.SettingsChange, _ *replicated.AdoptedSymbol) { c.Adoption.Symbols = nil },
		"no start":       func(c *replicated.SettingsChange, _ *replicated.AdoptedSymbol) { c.Trading = []byte(`{}`) },
		"no book":        func(c *replicated.SettingsChange, _ *replicated.AdoptedSymbol) { c.Book = "" },
		"another symbol": func(_ *replicated.SettingsChange, s *replicated.AdoptedSymbol) { s.Symbol = "B" },
		"no positions":   func(_ *replicated.SettingsChange, s *replicated.AdoptedSymbol) { s.Positions = nil },
		"no own coins":   func(_ *replicated.SettingsChange, s *replicated.AdoptedSymbol) { s.Positions[0].Own = nil },
		"a lot twice": func(_ *replicated.SettingsChange, s *replicated.AdoptedSymbol) {
			s.Positions = append(s.Positions, s.Positions[0])
		},
	} {
		c := l.adoption("a", "A", "1")
		spoil(c.Settings, &c.Settings.Adoption.Symbols[0])
		if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%s: %v, want ErrInvalid", name, err)
		}
	}
}
