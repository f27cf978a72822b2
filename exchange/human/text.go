package human

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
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

// DecodeText returns the content of a text file in UTF-8 without a byte order mark. The file can be in
// UTF-16, as Windows writes it. Content without the signs of that is not changed.
func DecodeText(content []byte) []byte {
	var unmarked transform.Transformer = transform.Nop
	if len(content) >= 4 && content[0] != 0 && content[1] == 0 && content[2] != 0 && content[3] == 0 {
		unmarked = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(unmarked), content)
	if err != nil {
		return content
	}
	return text
}

// ToUTF8 reads the bytes of a text that are not valid UTF-8 as Windows-1252. It keeps all others, since a file can mix the two.
func ToUTF8(text []byte) string {
	var decoded strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if r == utf8.RuneError && size == 1 {
			r = charmap.Windows1252.DecodeByte(text[0])
		}
		decoded.WriteRune(r)
		text = text[size:]
	}
	return decoded.String()
}

// ReadText returns the text of a file, see DecodeText. The path can begin with ~. A file of more than limit
// bytes is an error. Errors name the file.
func ReadText(path string, limit int64) ([]byte, error) {
	expanded, err := ExpandHome(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	file, err := os.Open(expanded)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("%s: the file is larger than %d KiB", path, limit>>10)
	}
	return DecodeText(content), nil
}
