package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/storage"
)

// readFunding reads a perpetual's rates from the request's funding files, which may overlap.
func (s *Source) readFunding(ctx context.Context, r *Request) error {
	for _, path := range r.Files {
		if !dump.IsFunding(path) {
			continue
		}
		options := r.FileOptions
		of := cmp.Or(options.Symbol, dump.NameOf(path).Symbol)
		switch own := of == "" || fits(of, s.Symbol); {
		case of == "" && len(r.Symbols) > 1:
			return &FileError{path, fmt.Errorf("begin its name with its symbol, as in %s-funding.csv", s.Symbol)}
		case !own && r.Single():
			return &FileError{path, fmt.Errorf("it has funding rates for %s, not for %s", of, s.Symbol)}
		case !own:
			continue
		}
		if err := dump.Check(ctx, path); err != nil {
			return err
		}
		options.Symbol = s.Symbol
		file, err := dump.ReadFunding(ctx, path, options)
		if err != nil {
			return err
		}
		f := File{Path: path, Assumption: file.Note()}
		if file.Zone != nil {
			f.Zone = file.Zone.String()
		}
		s.FundingFiles, s.rates = append(s.FundingFiles, f), append(s.rates, file.Rates...)
	}
	slices.SortStableFunc(s.rates, func(a, b exchange.FundingRate) int { return cmp.Compare(a.Time, b.Time) })
	s.rates = slices.CompactFunc(s.rates, func(a, b exchange.FundingRate) bool { return a.Time == b.Time && a.Rate.Equal(b.Rate) })
	for i := 1; i < len(s.rates); i++ {
		if at := s.rates[i].Time; at == s.rates[i-1].Time {
			return &FileError{Err: fmt.Errorf("%s has two funding rates at %s UTC: use files from one exchange", s.Symbol, at.Time().Format("2006-01-02 15:04"))}
		}
	}
	return nil
}

// funding returns the rates from the funding files, or else from the database, which may be nil.
func (s Source) funding(ctx context.Context, db *storage.DB) ([]exchange.FundingRate, error) {
	if len(s.FundingFiles) > 0 || db == nil || !exchange.IsPerpetual(s.Symbol) {
		return s.rates, nil
	}
	return db.Market.FundingRates(ctx, s.Symbol, 0, 0) // earlier rates tell whether one is missing, and the last candle can end after To
}
