package human

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/width"
)

// SplitList returns the values of a list, without empty ones. Commas, semicolons or line ends separate them.
func SplitList(text string) []string {
	var values []string
	for value := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' || r == '\n' }) {
		if value = strings.TrimSpace(value); value != "" {
			values = append(values, value)
		}
	}
	return values
}

// Keyword returns a word from a fixed set, such as an exchange's name, in lower case and without the full-width
// letters of Asian keyboards.
func Keyword(text string) string { return strings.ToLower(width.Fold.String(strings.TrimSpace(text))) }

// ExpandHome replaces the ~ of a path such as ~/data with the home directory, as a shell does. Other paths
// stay as they are. So does a path that exists in a directory with the name ~, where earlier releases have put
// the data of nodes.
func ExpandHome(path string) (string, error) {
	if path != "~" && !strings.HasPrefix(path, "~/") {
		return path, nil
	}
	if _, err := os.Lstat(path); err == nil {
		return "./" + path, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("want a path without ~: %w", err)
	}
	return home + path[1:], nil
}
