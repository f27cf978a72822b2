package trader

// mayHaveTrailed reports whether a position has had a trailing stop, or is so old that this is unknown: releases before 0.6 stored
// no TrailedSince.
func mayHaveTrailed(p *position) bool {
	isOld := len(p.Postings) == 0 && p.EntryDecision == nil && !p.Perpetual()
	return p.TrailedSince != 0 || p.Trailing || isOld
}
