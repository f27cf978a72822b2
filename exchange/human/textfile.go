package human

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	// ErrNotUTF8 is returned when a value has a stray byte; see CheckText.
	ErrNotUTF8 = errors.New("the text is not UTF-8: save it as UTF-8, and retype any character that then shows as \ufffd")
	// ErrNotText is returned when a text has a zero byte.
	ErrNotText = errors.New("it is not text, or it is UTF-16 without a byte order mark: save it as UTF-8")
)

// newDecoder returns the only conversion of bytes to text. It removes a byte order mark, and turns UTF-16 with one into UTF-8.
// All else stays as it is, including stray bytes: those that are not UTF-8. Only the reader of a format knows where they matter.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// DecodeText returns the content of a text file in UTF-8 without a byte order mark, or ErrNotText. The text can have stray bytes,
// which are harmless in a comment. Pass its values to CheckText.
func DecodeText(content []byte) ([]byte, error) {
	text, _, err := transform.Bytes(newDecoder(), content)
	if err != nil || bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrNotText
	}
	return text, nil
}

// NewTextReader is DecodeText for a stream, except that it leaves zero bytes to CheckText. It reads the first bytes at once.
func NewTextReader(r io.Reader) io.Reader {
	const bufferSize, markSize = 32 << 10, 3
	buffered := bufio.NewReaderSize(r, bufferSize)
	start, _ := buffered.Peek(markSize) // the next Read gets the error again
	if decoded, _, _ := transform.Bytes(newDecoder(), start); bytes.Equal(decoded, start) {
		return buffered // the decoder would only copy it, in blocks of 4 kB that slow down an import
	}
	return transform.NewReader(buffered, newDecoder())
}

// CheckText returns ErrNotText if one of the values has a zero byte, and ErrNotUTF8 if it has a stray byte. The replacement character
// counts as one, since editors and parsers put it in the place of a stray byte.
func CheckText(values ...string) error {
	for _, value := range values {
		switch {
		case strings.ContainsRune(value, 0):
			return ErrNotText
		case strings.ContainsRune(value, utf8.RuneError):
			return ErrNotUTF8
		}
	}
	return nil
}

// MarkStrayBytes returns valid UTF-8, with the replacement character in the place of stray bytes. CheckText still finds them.
func MarkStrayBytes(text string) string { return strings.ToValidUTF8(text, string(utf8.RuneError)) }

// WithoutStrayBytes removes what MarkStrayBytes marks. Use it to find out whether a text is meant as a value, never to read that value.
func WithoutStrayBytes(text string) string {
	return strings.ReplaceAll(MarkStrayBytes(text), string(utf8.RuneError), "")
}

// ReadText is ReadFile followed by DecodeText.
func ReadText(path string, limit int64) ([]byte, error) {
	content, err := ReadFile(path, limit)
	if err != nil {
		return nil, err
	}
	text, err := DecodeText(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// ReadFile returns the content of a file. The path can begin with ~. A file of more than limit bytes is an error.
// Errors name the file.
func ReadFile(path string, limit int64) ([]byte, error) {
	expanded, err := ExpandHome(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	file, err := os.Open(expanded)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("%s: the file is larger than %d KiB", path, limit>>10)
	}
	return content, nil
}
