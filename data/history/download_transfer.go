package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"
)

// transfer is the download of a file. It writes to a partial file, with the ETag of the
// archive's file in another one beside it, so that an interrupted download can be resumed.
type transfer struct {
	url          string
	partial      string
	maxSize      int64                 // of the complete file, in bytes
	stallTimeout time.Duration         // maximum time without data
	onStart      func(at, total int64) // called with the existing and the total number of bytes
	onData       func(n int64)         // called with the number of received bytes
}

func (t transfer) etagPath() string { return t.partial + ".etag" }

// attempt requests the missing part of the file and writes it to the partial file.
func (t transfer) attempt(ctx context.Context, client *http.Client, agent string) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(t.stallTimeout, func() { cancel(errStalled) })
	defer watch.Stop()
	defer func() {
		if err != nil && errors.Is(context.Cause(ctx), errStalled) {
			err = fmt.Errorf("%w for %s", errStalled, t.stallTimeout)
		}
	}()

	request, err := newRequest(ctx, t.url, agent)
	if err != nil {
		return err
	}
	if at, etag := t.resumePoint(); at > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", at))
		request.Header.Set("If-Range", etag)
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	file, left, err := t.open(response)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	return t.write(file, response.Body, left, func() { watch.Reset(t.stallTimeout) })
}

// resumePoint returns the size and the ETag of the partial file, or 0 if the download
// cannot be resumed.
func (t transfer) resumePoint() (at int64, etag string) {
	content, err := os.ReadFile(t.etagPath())
	// A weak ETag does not guarantee identical bytes.
	if err != nil || !strings.HasPrefix(string(content), `"`) {
		return 0, ""
	}
	return t.size(), string(content)
}

// size returns the size of the partial file.
func (t transfer) size() int64 {
	stat, err := os.Stat(t.partial)
	if err != nil {
		return 0
	}
	return stat.Size()
}

// open opens the partial file for the response's body. left is the number of bytes that the
// body must have, or its maximum if the server has not announced the size.
func (t transfer) open(response *http.Response) (file *os.File, left int64, err error) {
	total, at := response.ContentLength, int64(0)
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusPartialContent:
		have, _ := t.resumePoint()
		if at, total, err = contentRange(response.Header.Get("Content-Range")); err != nil {
			return nil, 0, permanentf("%w", err)
		}
		if at != have || response.ContentLength >= 0 && at+response.ContentLength != total {
			return nil, 0, permanentf("requested the file from byte %d, the server sends %d bytes from byte %d of %d",
				have, response.ContentLength, at, total)
		}
	case http.StatusRequestedRangeNotSatisfiable:
		return nil, 0, errors.Join(errors.New("the partial file is longer than the server's file: starting again"), t.remove())
	default:
		return nil, 0, statusError(response)
	}
	if total > t.maxSize {
		return nil, 0, permanentf("the file has %d bytes, the maximum is %d", total, t.maxSize)
	}
	flags := os.O_WRONLY | os.O_CREATE | os.O_APPEND
	if at == 0 {
		flags |= os.O_TRUNC
	}
	if file, err = os.OpenFile(t.partial, flags, 0o600); err != nil {
		return nil, 0, &localError{err}
	}
	if at == 0 {
		if err := os.WriteFile(t.etagPath(), []byte(response.Header.Get("ETag")), 0o600); err != nil {
			return nil, 0, &localError{errors.Join(err, file.Close())}
		}
	}
	if total < 0 {
		return file, t.maxSize - at, nil
	}
	t.onStart(at, total)
	return file, total - at, nil
}

// write copies the body to the file. It returns an error if the body has more than left
// bytes.
func (t transfer) write(file *os.File, body io.Reader, left int64, alive func()) error {
	buffer := make([]byte, 256<<10)
	for {
		got, err := body.Read(buffer)
		alive()
		if left -= int64(got); left < 0 {
			return permanentf("the server sends more data than announced, or more than %d bytes", t.maxSize)
		}
		if _, err := file.Write(buffer[:got]); err != nil {
			return &localError{err}
		}
		t.onData(int64(got))
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("transfer interrupted: %w", err)
		}
	}
}

// remove deletes the partial file and its ETag.
func (t transfer) remove() error { return removeFiles(t.partial, t.etagPath()) }

// removeFiles deletes those of the files that exist.
func removeFiles(paths ...string) error {
	var errs []error
	for _, path := range paths {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			errs = append(errs, &localError{err})
		}
	}
	return errors.Join(errs...)
}

// contentRange parses a Content-Range header such as "bytes 7-99/100".
func contentRange(text string) (at, total int64, err error) {
	span, size, cut := strings.Cut(strings.TrimPrefix(text, "bytes "), "/")
	first, last, split := strings.Cut(span, "-")
	var end int64
	for _, number := range []struct {
		text string
		into *int64
	}{{first, &at}, {last, &end}, {size, &total}} {
		value, err := strconv.ParseUint(number.text, 10, 62)
		if !cut || !split || err != nil {
			return 0, 0, fmt.Errorf("Content-Range %.100q: want one like bytes 7-99/100", text)
		}
		*number.into = int64(value)
	}
	if at > end || end != total-1 {
		return 0, 0, fmt.Errorf("Content-Range %.100q: want a range up to the end of the file", text)
	}
	return at, total, nil
}
