package replicated

import (
	"regexp"
	"slices"
	"testing"
)

func TestEveryTableAndColumnIsComparedOrHasAReason(t *testing.T) {
	const forReports = "only reports read it"
	reasons := map[string]string{
		"equity":                     forReports,
		"audit_log":                  forReports,
		"book_states.deleted_count":  forReports,
		"book_states.deleted_profit": forReports,
		"positions.start_time":       "it sorts positions, which have it too",
		"positions.finished":         forReports,
		"positions.profit":           forReports,
		"watermarks":                 "it concerns only stored market data",
		"proposals":                  "a command that one node repeats or skips shows in the tables that it changes",
	}
	selected := make(map[string][]string)
	for _, c := range comparedTables {
		selected[c.name] = regexp.MustCompile(`\w+`).FindAllString(c.columns+" "+c.rows, -1)
	}
	for _, table := range replicatedTables {
		for _, column := range table.columns {
			reason := reasons[table.name] + reasons[table.name+"."+column]
			if compared := slices.Contains(selected[table.name], column); compared == (reason != "") {
				t.Errorf("%s.%s must either be in comparedTables, or have a reason why it decides neither orders nor access", table.name, column)
			}
		}
	}
}
