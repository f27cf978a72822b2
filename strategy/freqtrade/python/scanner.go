package python

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"hedgehog/exchange/human"
)

// token is a word of the source. The kind of a keyword or an operator is its text.
type token struct {
	kind, text string
	line       int
}

// The other kinds of tokens, as errors name them. A string is a quote, any number of texts and fields, and an unquote.
const (
	identifier = "a name"
	number     = "a number"
	quote      = "a string"
	characters = "a text"
	unquote    = "the end of the string"
	newline    = "the end of the line"
	indent     = "an indented block"
	dedent     = "the end of the block"
	end        = "the end of the file"
)

var (
	keywords = wordSet(`False None True and as assert async await break class continue def del elif else except finally for from global
		if import in is lambda nonlocal not or pass raise return try while with yield`)
	operators = wordSet(`**= //= >>= <<= ... ** // >> << <= >= == != -> := += -= *= /= %= &= |= ^= @= + - * / % & | ^ ~ @ < > = ( ) [ ] { } , : ; .`)
	prefixes  = wordSet("r u b f br rb fr rf")
	numeral   = regexp.MustCompile(`^(?i:0[xob][0-9a-f_]+|(\d[\d_]*\.?[\d_]*|\.\d[\d_]*)(e[-+]?\d[\d_]*)?j?)`)
)

func wordSet(words string) map[string]bool {
	set := make(map[string]bool)
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

type scanner struct {
	rest    string
	line    int
	tokens  []token
	open    []int // the lines of the open brackets
	indents []int // the widths of the open blocks

	comments map[int]string // by line
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

func scan(source []byte) *scanner {
	text := strings.TrimPrefix(human.MarkStrayBytes(string(source)), "\ufeff") // pasted text can still have its byte order mark
	text = lineEnds.Replace(text)
	s := &scanner{rest: text + "\n", line: 1, comments: make(map[int]string)}
	for s.rest != "" {
		width := s.skipSpace()
		if s.rest == "" || s.accept("\n") {
			continue
		}
		s.indent(width)
		for s.rest != "" && !s.accept("\n") {
			s.token()
			s.skipSpace()
		}
		if len(s.open) > 0 {
			fail(s.open[len(s.open)-1], "this bracket is never closed")
		}
		s.tokens = append(s.tokens, token{kind: newline, line: s.line - 1})
	}
	if len(s.indents) > 0 {
		s.indent(s.indents[0])
	}
	s.emit(end, "")
	return s
}

func (s *scanner) emit(kind, text string) {
	if len(s.tokens) >= maxTokens {
		fail(s.line, "the file has more than %d words", maxTokens)
	}
	s.tokens = append(s.tokens, token{kind, text, s.line})
}

func (s *scanner) take(n int) (text string) {
	text, s.rest = s.rest[:n], s.rest[n:]
	s.line += strings.Count(text, "\n")
	return text
}

func (s *scanner) accept(text string) bool {
	return strings.HasPrefix(s.rest, text) && s.take(len(text)) != ""
}

// skipSpace skips everything up to the next token, and returns its width. Text from web pages has no-break spaces.
func (s *scanner) skipSpace() (width int) {
	for {
		switch {
		case s.accept(" "), s.accept("\u00a0"):
			width++
		case s.accept("\t"):
			width += 8 - width%8
		case s.accept("#"):
			s.comments[s.line] = s.take(strings.IndexByte(s.rest, '\n'))
		case s.accept("\f"), s.accept("\\\n"), len(s.open) > 0 && s.accept("\n"):
		default:
			return width
		}
	}
}

// indent opens or closes blocks. The first line sets the margin, since pasted code is often indented as a whole.
func (s *scanner) indent(width int) {
	if len(s.indents) == 0 {
		s.indents = []int{width}
	}
	if width > s.indents[len(s.indents)-1] {
		s.indents = append(s.indents, width)
		s.emit(indent, "")
	}
	for width != s.indents[len(s.indents)-1] {
		if s.indents = s.indents[:len(s.indents)-1]; len(s.indents) == 0 {
			fail(s.line, "the indentation matches no outer block")
		}
		s.emit(dedent, "")
	}
}

func (s *scanner) token() {
	if digits := strings.TrimPrefix(s.rest, "."); digits[0] >= '0' && digits[0] <= '9' {
		s.emit(number, s.take(len(numeral.FindString(s.rest[:min(len(s.rest), maxWord)]))))
		return
	}
	word := s.take(strings.IndexFunc(s.rest, func(r rune) bool { return r != '_' && !unicode.In(r, unicode.L, unicode.Nd, unicode.M) }))
	switch {
	case (s.rest[0] == '"' || s.rest[0] == '\'') && (word == "" || prefixes[strings.ToLower(word)]):
		s.string(strings.ToLower(word))
	case len(word) > maxWord:
		fail(s.line, "a name has more than %d bytes", maxWord)
	case keywords[word]:
		s.emit(word, "")
	case word != "":
		s.emit(identifier, word)
	default:
		s.operator()
	}
}

func (s *scanner) operator() {
	for n := min(3, len(s.rest)); n > 0; n-- {
		if !operators[s.rest[:n]] {
			continue
		}
		switch s.rest[0] {
		case '(', '[', '{':
			if s.open = append(s.open, s.line); len(s.open) > maxDepth {
				fail(s.line, "the code is nested too deeply")
			}
		case ')', ']', '}':
			if len(s.open) == 0 {
				fail(s.line, "this %c closes no bracket", s.rest[0])
			}
			s.open = s.open[:len(s.open)-1]
		}
		s.emit(s.take(n), "")
		return
	}
	checkText(s.line, fmt.Sprintf("%.1s", s.rest))
	fail(s.line, "unexpected character %.1q", s.rest)
}

func (s *scanner) string(prefix string) {
	closing := s.rest[:1]
	if triple := strings.Repeat(closing, 3); strings.HasPrefix(s.rest, triple) {
		closing = triple
	}
	line, start, isDocstring := s.line, s.rest, s.beginsStatement()
	s.take(len(closing))
	s.characters(closing, strings.Contains(prefix, "r"), strings.Contains(prefix, "f"))
	s.take(len(closing))
	if !isDocstring {
		checkText(line, start[:len(start)-len(s.rest)])
	}
}

// beginsStatement reports whether the next token is the first of its statement.
func (s *scanner) beginsStatement() bool {
	return len(s.tokens) == 0 || slices.Contains([]string{newline, indent, dedent}, s.tokens[len(s.tokens)-1].kind)
}

// checkText ends Parse if code that begins in a line has a stray byte.
func checkText(line int, code string) {
	if before, _, found := strings.Cut(code, "\ufffd"); found {
		panic(&Error{Line: line + strings.Count(before, "\n"), Text: human.ErrNotUTF8.Error(), cause: human.ErrNotUTF8})
	}
}

// characters scans a string or the format of a field, up to its closing text.
func (s *scanner) characters(closing string, raw, fields bool) {
	var text strings.Builder
	s.emit(quote, "")
	for line := s.line; !strings.HasPrefix(s.rest, closing); {
		switch {
		case s.rest == "" || s.rest[0] == '\n' && len(closing) == 1:
			fail(line, "this string is never closed")
		case s.rest[0] == '\\' && s.rest[1] != '{' && s.rest[1] != '}':
			text.WriteString(s.escape(raw))
		case fields && (strings.HasPrefix(s.rest, "{{") || strings.HasPrefix(s.rest, "}}")):
			text.WriteString(s.take(2)[:1])
		case fields && s.rest[0] == '{':
			s.emit(characters, text.String())
			text.Reset()
			s.field()
		default:
			text.WriteString(s.take(1))
		}
	}
	s.emit(characters, text.String())
	s.emit(unquote, "")
}

// escape returns the meaning of a backslash and what follows it. Characters that are given by name stay as they are written.
func (s *scanner) escape(raw bool) string {
	switch {
	case raw:
		return s.take(2)
	case s.accept("\\\n"):
		return ""
	case s.accept(`\N{`):
		return `\N{`
	case s.rest[1] == '"' || s.rest[1] == '\'':
		return s.take(2)[1:]
	}
	digits := s.rest[1:min(4, len(s.rest))]
	if n := len(digits) - len(strings.TrimLeft(digits, "01234567")); n > 0 {
		code, _ := strconv.ParseInt(s.take(1 + n)[1:], 8, 32)
		return string(rune(code))
	}
	r, _, rest, err := strconv.UnquoteChar(s.rest, 0)
	if err != nil {
		return s.take(1)
	}
	s.rest = rest
	return string(r)
}

// field scans a field of an f-string with its braces.
func (s *scanner) field() {
	s.operator()
	for depth, line := len(s.open), s.line; len(s.open) >= depth; {
		s.skipSpace()
		switch outermost := len(s.open) == depth; {
		case s.rest == "":
			fail(line, "this string is never closed")
		case outermost && s.accept(":"):
			s.emit(":", "")
			s.characters("}", false, true)
		case outermost && !strings.HasPrefix(s.rest, "!=") && s.accept("!"):
			s.emit("!", "")
		default:
			s.token()
		}
	}
}

// numberOf returns the node for a number. An integer beyond the precision of a float is of the kind Other.
func numberOf(t token) *Node {
	text := strings.ToLower(strings.ReplaceAll(t.text, "_", ""))
	whole, err := strconv.ParseInt(text, 0, 54)
	if err == nil {
		return &Node{Kind: Constant, Line: t.line, Value: int(whole)}
	}
	if strings.HasSuffix(text, "j") || errors.Is(err, strconv.ErrRange) && !strings.Contains(text, ".") {
		return &Node{Kind: Other, Line: t.line, Text: "the number " + text}
	}
	f, err := strconv.ParseFloat(text, 64)
	if errors.Is(err, strconv.ErrSyntax) {
		fail(t.line, "invalid number %.30s", t.text)
	}
	return &Node{Kind: Constant, Line: t.line, Value: f}
}
