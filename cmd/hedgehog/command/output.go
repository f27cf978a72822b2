package command

import (
	"bytes"
	"io"
	"unicode"

	"hedgehog/node/process/logqueue"
)

// Output is where commands write. Names, notes, log lines of scripts and errors can come from others, so control
// characters, which could change what the terminal shows, are replaced by symbols.
type Output struct {
	// Raw is the terminal or file, for the control characters of the program itself.
	Raw io.Writer

	queue *logqueue.Queue // on the way to Raw, or nil; see QueueOutput
	folds bool            // see Prose
}

// Prose returns a writer that breaks long lines between words if w is a terminal. Do not use it for JSON, CSV or scripts.
func Prose(w io.Writer) io.Writer { return withFolding(w, true) }

func withFolding(w io.Writer, folds bool) io.Writer {
	o, ok := w.(Output)
	if !ok {
		return w
	}
	o.folds = folds
	return o
}

func (o Output) Write(p []byte) (int, error) {
	to := o.Raw
	if o.queue != nil {
		to = o.queue
	}
	text := bytes.Map(visible, p)
	if o.folds {
		text = []byte(Fold(string(text), Width(o.Raw)))
	}
	if _, err := to.Write(text); err != nil {
		return 0, err
	}
	return len(p), nil
}

// visible returns the symbol of a control character, and other characters as they are.
func visible(r rune) rune {
	switch {
	case r == '\n', r == '\t':
		return r
	case r == '\r':
		return -1 // at the end of lines from Windows
	case r < ' ':
		return '␀' + r
	case unicode.IsControl(r):
		return unicode.ReplacementChar
	}
	return r
}

// Control writes control characters of the program itself, such as those that clear the screen.
func Control(w io.Writer, sequence string) {
	if sequence != "" {
		_, _ = io.WriteString(Raw(w), sequence) // what follows fails, too
	}
}

// Raw returns the terminal or file that w writes to.
func Raw(w io.Writer) io.Writer {
	if o, ok := w.(Output); ok {
		return o.Raw
	}
	return w
}
