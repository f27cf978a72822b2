package integration_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// call is a request to a node with its answer. Transcripts are text files with calls:
//
//	# A heading begins at the next whole minute.
//	read GET /api/v1/status
//	  asks n2: GET /api/v1/status
//	  200 [Hedgehog-Missing: n2]
//	    {
//	      "access": "tokens", "active_symbols": 2, …
//	admin POST /api/v1/halt [Content-Type: text/plain] {"level":"pause"}
//	  400 {"error":"halt level \"pause\": …"}
//
// Headers are in brackets; see usualHeaders. The caller "none" has no token, "read", "trade" and "admin" have
// one of that name, "browser" has cookies, and "n2" is another node. Some lines are no requests:
//
//	exchange TRADE XRPUSDT 0.5 1000    a trade of 1000 XRP at a price of 0.5
//	n2 JOIN                            n2 joins the cluster
//	n2 RENEW                           n2 renews its lease from now on, so that it can own symbols
//
// The answer to a stream has what arrives until the next heading or stream.
//
// In a path or body, <FIELD> is the value that the field had in the latest answer with one, and <70000 x>
// is that many x.
type call struct {
	heading, caller, method, path string
	headers                       []string // "Name: value", or "no Name"
	body                          string
	asked                         []string // what the node has asked n2 meanwhile
	answer                        *answer  // nil: none
}

type answer struct {
	status  int
	headers []string
	content any // decoded JSON or a series
}

// series is the content of an answer with several JSON values, lines of text, or nothing.
type series []any

func (c *call) String() string {
	line := c.caller + " " + c.method
	for _, part := range []string{c.path, bracketed(c.headers), c.body} {
		if part != "" {
			line += " " + part
		}
	}
	return line
}

func bracketed(headers []string) string {
	if len(headers) == 0 {
		return ""
	}
	return "[" + strings.Join(headers, "][") + "]"
}

var headerPattern = regexp.MustCompile(`^\[(no [\w-]+|[\w-]+: [^\]]*)\] ?`)

// cutHeaders returns the headers at the beginning of a text, and the rest.
func cutHeaders(text string) (headers []string, rest string) {
	for {
		found := headerPattern.FindStringSubmatch(text)
		if found == nil {
			return headers, text
		}
		headers, text = append(headers, found[1]), text[len(found[0]):]
	}
}

// parseRequests returns the calls in a transcript without answers.
func parseRequests(text string) []*call {
	var calls []*call
	heading := ""
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" || line[0] == '#' {
			heading += strings.TrimPrefix(line+"\n", "\n")
			continue
		}
		words := append(strings.SplitN(line, " ", 4), "", "", "")
		c := &call{heading: heading, caller: words[0], method: words[1], path: words[2]}
		c.headers, c.body = cutHeaders(words[3])
		calls, heading = append(calls, c), ""
	}
	return calls
}

// parseContent decodes the body of an answer.
func parseContent(body string) any {
	values := series{}
	for d := json.NewDecoder(strings.NewReader(body)); ; {
		d.UseNumber()
		var v any
		err := d.Decode(&v)
		switch {
		case errors.Is(err, io.EOF) && len(values) == 1:
			return values[0]
		case errors.Is(err, io.EOF):
			return values
		case err != nil: // it is text
			values = series{}
			for line := range strings.SplitSeq(strings.TrimSuffix(body, "\n"), "\n") {
				values = append(values, line)
			}
			return values
		}
		values = append(values, v)
	}
}

// formatTranscript returns the text of a file with the calls.
func formatTranscript(calls []*call) string {
	var b strings.Builder
	for _, c := range calls {
		if c.heading != "" && b.Len() > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s%s\n", c.heading, c)
		for _, request := range c.asked {
			b.WriteString("  asks n2: " + request + "\n")
		}
		if c.answer != nil {
			b.WriteString("  " + strings.TrimSpace(fmt.Sprintf("%d %s", c.answer.status, bracketed(c.answer.headers))) + c.answer.body() + "\n")
		}
	}
	return b.String()
}

// body returns the content with what separates it from the headers.
func (a *answer) body() string {
	values, several := a.content.(series)
	if !several {
		if text := layOut(a.content, "    "); !strings.Contains(text, "\n") {
			return " " + text
		}
		values = series{a.content}
	}
	body := ""
	for _, v := range values {
		text, isText := v.(string)
		if !isText {
			text = layOut(v, "    ")
		}
		body += "\n    " + text
	}
	return body
}

// maxLine is the length in bytes at which JSON continues on the next line.
const maxLine = 140

// layOut returns JSON with sorted fields, and with as many elements on a line as there is room for.
func layOut(v any, indent string) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // it was decoded from JSON
	short := strings.TrimSuffix(b.String(), "\n")
	if len(indent)+len(short) <= maxLine {
		return short
	}
	var elements []string
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			elements = append(elements, fmt.Sprintf("%q: %s", name, layOut(v[name], indent+"  ")))
		}
	case []any:
		for _, element := range v {
			elements = append(elements, layOut(element, indent+"  "))
		}
	default:
		return short
	}
	if len(elements) == 1 && !strings.Contains(elements[0], "\n") {
		return short
	}
	text, line := short[:1], maxLine
	for i, element := range elements {
		if i > 0 {
			text += ","
		}
		if _, isMap := v.(map[string]any); isMap && line+len(element) < maxLine && !strings.Contains(element, "\n") {
			text += " " + element
			line += len(element) + 2
			continue
		}
		text += "\n" + indent + "  " + element
		line = len(indent) + len(element) + 2
		if strings.Contains(element, "\n") {
			line = maxLine
		}
	}
	return text + "\n" + indent + short[len(short)-1:]
}
