package history

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"hedgehog/exchange"
)

// archiveListing is the URL of the S3 bucket behind Archive, which lists its files.
const archiveListing = "https://s3-ap-northeast-1.amazonaws.com/data.binance.vision"

const (
	listedPrefix    = "data/spot/monthly/klines/" // has a directory for each symbol
	maxListingPages = 100                         // of 1000 names
	maxListingSize  = 4 << 20                     // of a page, in bytes
)

// listingPage is a response to S3's ListObjects.
type listingPage struct {
	XMLName     xml.Name `xml:"ListBucketResult"`
	IsTruncated bool
	Prefixes    []string `xml:"CommonPrefixes>Prefix"`
}

// ListSymbols returns the sorted names of all symbols with candles in the archive of cfg, delisted ones too. A mirror must
// answer like an S3 bucket.
func ListSymbols(ctx context.Context, cfg DownloadConfig) ([]string, error) {
	address := strings.TrimRight(cfg.BaseURL, "/")
	if address == Archive {
		address = archiveListing
	}
	archive := newArchive(cfg, func(string) {})
	defer archive.client.CloseIdleConnections()
	var names []string
	query := url.Values{"delimiter": {"/"}, "prefix": {listedPrefix}}
	for range maxListingPages {
		page, err := archive.listingPage(ctx, address+"?"+query.Encode())
		if err != nil {
			return nil, fmt.Errorf("list the archive's symbols: %w", err)
		}
		for _, prefix := range page.Prefixes {
			if name := strings.TrimSuffix(strings.TrimPrefix(prefix, listedPrefix), "/"); exchange.ValidSymbolName(name) {
				names = append(names, name)
			}
		}
		if !page.IsTruncated || len(page.Prefixes) == 0 {
			slices.Sort(names)
			return slices.Compact(names), nil
		}
		query.Set("marker", page.Prefixes[len(page.Prefixes)-1])
	}
	return nil, errors.New("list the archive's symbols: the listing does not end")
}

func (a *archiveClient) listingPage(ctx context.Context, address string) (page listingPage, err error) {
	text, err := a.get(ctx, address, maxListingSize)
	if err != nil {
		return page, err
	}
	if err := xml.Unmarshal(text, &page); err != nil {
		return page, fmt.Errorf("the response is not a listing: %w", err)
	}
	return page, nil
}
