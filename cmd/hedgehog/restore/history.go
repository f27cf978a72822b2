package restore

import (
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/member/backup"
)

// history describes the orders and fills beside a backup.
type history struct {
	Orders         int64           `json:"orders"`
	Fills          int64           `json:"fills"`
	Until          exchange.Micros `json:"until_us,omitempty"` // up to which they were written
	LostDays       int             `json:"lost_days"`          // whose files are missing or damaged
	FormerAccounts int             `json:"former_accounts"`
	Skipped        []string        `json:"skipped"` // files that cannot be read
}

func historyOf(h backup.History) history {
	return history{h.Orders, h.Fills, h.Until, len(h.LostDays), h.FormerAccounts, append([]string{}, h.Skipped...)}
}

func (h history) write(w io.Writer, c *cli.Context) {
	const fetched = ": the node fetches what the exchange still lists"
	found := human.Count(int(h.Orders), "order") + " with " + human.Count(int(h.Fills), "fill")
	switch {
	case h.Orders == 0 && h.Until == 0:
		found = "none in the folder " + backup.HistoryDir + " beside the backup" + fetched
	case h.Until == 0:
		found += ", perhaps not all" + fetched
	default:
		found += ", up to " + command.FormatTime(h.Until, command.Zone(c))
	}
	if h.LostDays > 0 {
		found += fmt.Sprintf(", without %s%s", human.Count(h.LostDays, "day"), fetched)
	}
	command.Row(w, "history", found)
	if h.FormerAccounts > 0 {
		command.Row(w, "former accounts", h.FormerAccounts)
	}
}
