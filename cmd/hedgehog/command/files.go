package command

import (
	"bytes"
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
)

// The maximum sizes of files in bytes.
const (
	maxExchangeInfo = 256 << 20
	maxTextFile     = 1 << 20
)

// ReadText returns the text of a small file, such as a key, without the spaces around it. It refuses stray bytes, except
// beside a PEM block, where all text is a comment.
func ReadText(path string) ([]byte, error) {
	text, err := human.ReadText(path, maxTextFile)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimSpace(text)
	block, _ := pem.Decode(text)
	if err := human.CheckText(string(text)); err != nil && block == nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// ReadExchangeInfo reads a file that has the exchange's answer to an exchangeInfo request.
func ReadExchangeInfo(path string) (exchange.ExchangeInfo, error) {
	document, err := human.ReadText(path, maxExchangeInfo)
	if err != nil {
		return exchange.ExchangeInfo{}, err
	}
	info, err := wire.ParseExchangeInfo(document)
	if err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("%s: %w", path, cmp.Or(human.CheckText(string(document)), err))
	}
	return info, nil
}

// CreateSecretFile creates the file of --out for a secret, readable only by its owner. It
// fails if the file exists, which may hold a secret that is in use.
func CreateSecretFile(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("--out %s: the file exists and may hold a secret that is in use: choose another name or remove it", path)
	}
	if err != nil {
		return nil, fmt.Errorf("--out: %w", err)
	}
	if err := GiveToService(path); err != nil {
		return nil, errors.Join(fmt.Errorf("--out: %w", err), file.Close(), os.Remove(path))
	}
	return file, nil
}

// scriptFile matches the name of a script's file in lower case, with what browsers and editors add to it.
var scriptFile = regexp.MustCompile(`(?s)^(.*?)(?: ?\(\d+\))?(\.star)?(?: ?\(\d+\))?(?:\.txt)?$`)

// ScriptName returns the name of the strategy in a file: "my-cross" for "My Cross (1).star.txt". isScript
// is false if the name lacks ".star".
func ScriptName(path string) (name string, isScript bool) {
	m := scriptFile.FindStringSubmatch(strings.ToLower(filepath.Base(path)))
	return strings.Join(strings.Fields(m[1]), "-"), m[2] != ""
}

// ReadScript returns the script in a file, with the name that ScriptName returns. It first passes the text to
// checkLanguage, since advice on the file's name or size is useless for a strategy in another language.
func ReadScript(path string, checkLanguage func(path, source string) error) (strategy.Script, error) {
	text, err := human.ReadText(path, maxTextFile)
	if err != nil {
		return strategy.Script{}, err
	}
	source := strings.TrimLeft(human.MarkStrayBytes(string(text)), " \t") // empty lines stay, since errors have numbers of lines
	if err := checkLanguage(path, source); err != nil {
		return strategy.Script{}, err
	}
	var s strategy.Script
	s.Name, _ = ScriptName(path)
	if err := s.Validate(); err != nil {
		return s, fmt.Errorf("%s: %w: rename the file", path, err)
	}
	s.Source = source
	if err := s.Validate(); err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	if line := habit.StrayLine(source); line > 0 {
		return s, fmt.Errorf("%s:%d: %w", path, line, human.ErrNotUTF8)
	}
	return s, nil
}
