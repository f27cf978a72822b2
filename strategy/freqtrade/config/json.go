package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"hedgehog/exchange/human"
)

// parse decodes an object in freqtrade's JSON, which allows comments and trailing commas. Errors never quote the text.
func parse(text []byte) (map[string]any, error) {
	var object map[string]any
	err := json.Unmarshal(standardize(text), &object)
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		at := max(e.Offset-1, 0)
		line := 1 + bytes.Count(text[:at], []byte("\n"))
		if err := human.CheckText(fmt.Sprintf("%.1s", text[at:])); err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		return nil, fmt.Errorf("line %d is not valid JSON", line)
	}
	if err != nil || object == nil {
		return nil, errors.New("want a JSON object, such as freqtrade's config.json")
	}
	return object, nil
}

// standardize returns a copy of text with spaces in place of comments and trailing commas, and a huge number for Infinity.
func standardize(text []byte) []byte {
	text = bytes.Clone(text)
	last := 0 // the latest byte that is neither space nor comment
	for at := 0; at < len(text); at++ {
		n := commentLength(text[at:])
		copy(text[at:], bytes.Repeat([]byte(" "), n))
		switch text[at] {
		case ' ', '\t', '\r', '\n':
			continue
		case '/': // neither JSON nor a comment
			return text
		case '"':
			for at++; at < len(text) && text[at] != '"'; at++ {
				if text[at] == '\\' {
					at++
				}
			}
		case 'I': // hyperopt writes it for a max_open_trades without a limit
			if bytes.HasPrefix(text[at:], []byte("Infinity")) {
				copy(text[at:], "1.00e308")
			}
		case '}', ']':
			if text[last] == ',' {
				text[last] = ' '
			}
		}
		last = at
	}
	return text
}

// commentLength returns the length of the complete comment with which text begins, or 0.
func commentLength(text []byte) int {
	if bytes.HasPrefix(text, []byte("//")) {
		line, _, _ := bytes.Cut(text, []byte("\n"))
		return len(line)
	}
	if rest, ok := bytes.CutPrefix(text, []byte("/*")); ok {
		if end := bytes.Index(rest, []byte("*/")); end >= 0 {
			return end + len("/**/")
		}
	}
	return 0
}

// merge copies the values of from into an object. It merges objects key by key, and replaces all other values.
func merge(into, from map[string]any) {
	for key, value := range from {
		old, wasObject := into[key].(map[string]any)
		if object, ok := value.(map[string]any); ok && wasObject {
			merge(old, object)
		} else {
			into[key] = value
		}
	}
}

// decode fills a struct from an object. An error names the field, but not its value.
func decode(object map[string]any, into any) error {
	text, err := json.Marshal(object)
	if err != nil {
		return err
	}
	err = json.Unmarshal(text, into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s has a value of the wrong type", e.Field)
	}
	if err != nil {
		return err
	}
	return checkText(into)
}

// checkText returns an error if a value had a stray byte in the file. Settings that the converter does not read can have them.
func checkText(value any) error {
	text, err := json.Marshal(value)
	return cmp.Or(err, human.CheckText(string(text)))
}
