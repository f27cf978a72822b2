package api_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"hedgehog/node/api"
)

// cannedConn discards requests, and has a fixed answer.
type cannedConn struct {
	net.Conn
	answer io.Reader
}

func (c cannedConn) Read(p []byte) (int, error) { return c.answer.Read(p) }
func (cannedConn) Write(p []byte) (int, error)  { return len(p), nil }
func (cannedConn) RemoteAddr() net.Addr         { return &net.TCPAddr{} }

func FuzzAnswerWithoutTheTokenProvesNothing(f *testing.F) {
	for _, answer := range []string{"", "SSH-2.0\r\n", "HTTP/1.1 200 OK\r\n\r\n" + `{"node":"a"}`, "HTTP/1.1 200 OK\r\n\r\n" + `{"node":"a","proof":"00"}`} {
		f.Add(answer)
	}
	client, err := api.NewClient(api.DefaultNode)
	if err != nil {
		f.Fatal(err)
	}
	client.SetToken("hh_token")
	f.Fuzz(func(t *testing.T, answer string) {
		if s, proven, err := client.Probe(t.Context(), cannedConn{answer: strings.NewReader(answer)}); proven || err == nil && s.Node == "" {
			t.Errorf("session %+v, proven %t, %v", s, proven, err)
		}
	})
}
