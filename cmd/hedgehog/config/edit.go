package config

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange/human"
)

// NodeContext returns a context with the settings that a node and its commands get from a file and the environment. The file
// need not exist.
func NodeContext(c *cli.Context, path string) (*cli.Context, error) {
	settings := withoutArguments(c)
	return settings, load(settings, path, false)
}

// Edited returns the text of a configuration file with new values. An empty value removes its setting. All other lines stay
// as they are. The file need not exist.
func Edited(path string, values map[string]string) (string, error) {
	content, err := human.ReadText(path, maxSize)
	if errors.Is(err, fs.ErrNotExist) {
		content = []byte("# Settings of a Hedgehog node. To list all settings: hedgehog config show")
	} else if err != nil {
		return "", err
	}
	text := strings.TrimSuffix(string(content), "\n") + "\n"
	for _, s := range settings() {
		value, changed := values[s.name]
		if !changed {
			continue
		}
		line := ""
		if value != "" {
			line = s.line(value)
		}
		// A value continues in indented lines and in list items, which can have comments between them.
		old := regexp.MustCompile(`(?m)^` + s.name + `:.*\n((\s*#.*\n|\s*\n)*([ \t]+[^#\s]|- ).*\n)*`)
		if old.MatchString(text) {
			text = old.ReplaceAllLiteralString(text, line)
		} else {
			text += line
		}
	}
	if _, problems := parse([]byte(text)); len(problems) > 0 {
		layout := problem{text: "begin each setting on a line of its own, without quotes around its key"}
		return "", fmt.Errorf("%s cannot be edited: %s", path, strayByteOr([]byte(text), layout)[0].text)
	}
	return text, nil
}
