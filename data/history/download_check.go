package history

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"
)

// CheckArchive returns an error unless the archive of cfg answers within a time. A Downloader tries for minutes.
func CheckArchive(ctx context.Context, cfg DownloadConfig, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no answer within %s", timeout))
	defer cancel()
	request, err := newRequest(ctx, strings.TrimRight(cfg.BaseURL, "/")+"/", cfg.UserAgent)
	if err != nil {
		return err
	}
	client := newArchive(cfg, nil).client
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	defer client.CloseIdleConnections()
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("%s cannot be reached: %w", request.URL.Host, unwrapURLError(err))
	}
	if response.StatusCode >= http.StatusInternalServerError {
		err = fmt.Errorf("%s answers with the status %s", request.URL.Host, response.Status)
	}
	_ = response.Body.Close() // nothing was read
	return err
}

// dumpSuffix matches what follows the symbol in the name under which a downloaded dump is recorded.
var dumpSuffix = regexp.MustCompile(`^-(trades|aggTrades|\d+[mhd])-\d{4}-\d\d(-\d\d)?\.zip($|: )`)

// AreDownloaded reports whether all imports of a symbol, which are recorded under the names, are dumps of the archive.
func AreDownloaded(symbol string, names []string) bool {
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, symbol)
		if !ok || !dumpSuffix.MatchString(rest) {
			return false
		}
	}
	return true
}
