package history

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"time"

	"hedgehog/data/dump"
)

// ArchiveOfOKX is the URL of OKX's archive. It has a dump of trades for each day, and no checksums.
const ArchiveOfOKX = "https://static.okx.com"

// okxZone is the zone of Hong Kong, in which the days of OKX's dumps begin.
var okxZone = time.FixedZone("", 8*60*60)

// planOKX is series.plan for OKX's archive.
func planOKX(symbol string, from, to, now time.Time) []archiveFile {
	var plan []archiveFile
	year, month, day := from.In(okxZone).Date()
	for at := time.Date(year, month, day, 0, 0, 0, 0, okxZone); at.Before(to) && !at.AddDate(0, 0, 1).After(now); at = at.AddDate(0, 0, 1) {
		name := fmt.Sprintf("%s-trades-%s.zip", symbol, at.Format(time.DateOnly))
		plan = append(plan, archiveFile{name: name, path: "cdn/okex/traderecords/trades/daily/" + at.Format("20060102") + "/" + name, from: at, to: at.AddDate(0, 0, 1)})
	}
	return plan
}

// fetchOKX is fetchFile for OKX's archive. The zip's own checksum shows damage. The checksum file that is written for a
// download stays after its import, and tells later runs which dump that was.
func (d *Downloader) fetchOKX(ctx context.Context, f archiveFile, t transfer) (got bool, err error) {
	path := d.path(f)
	if done, err := d.importedBefore(ctx, f); done || err != nil {
		return false, err
	}
	t.url, t.partial, t.maxSize, t.stallTimeout = d.archive.address(f), path+".partial", d.cfg.MaxFileSize, d.cfg.StallTimeout
	if err := d.archive.transfer(ctx, t); err != nil {
		return false, fmt.Errorf("download %s: %w", f.name, err)
	}
	var sum [sha256.Size]byte
	if sum, err = dump.Verify(ctx, t.partial); err != nil {
		return false, err
	}
	d.state.addFetched()
	return true, finishFile(f, sum, path, t)
}

// importedBefore reports whether an earlier run has imported the dump, and has kept it if that is configured.
func (d *Downloader) importedBefore(ctx context.Context, f archiveFile) (bool, error) {
	text, errText := os.ReadFile(d.path(f) + ".CHECKSUM")
	sum, errSum := dump.ParseChecksum(text, f.name)
	if _, errFile := os.Stat(d.path(f)); errors.Join(errText, errSum) != nil || d.cfg.Keep && errFile != nil {
		return false, nil
	}
	return d.sink.Imported(ctx, withContent(f.name, dump.Name{Symbol: d.cfg.Symbol}), sum)
}
