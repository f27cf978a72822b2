package protocol

import (
	"log/slog"
	"net/http"

	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
)

// Config configures a Server.
type Config struct {
	Binance binanceserver.Config // for spot and futures
	OKX     okxserver.Config
}

// DefaultConfig returns the limits of the real exchanges, and one account for the credentials of all protocols.
func DefaultConfig() Config {
	return Config{Binance: binanceserver.DefaultConfig(), OKX: okxserver.DefaultConfig()}
}

// Server serves an engine in all protocols, which differ in their paths. It is safe for concurrent use.
type Server struct {
	http.Handler
	Binance *binanceserver.Server
	OKX     *okxserver.Server
}

// NewServer returns a Server for engine. The caller must close it.
func NewServer(c Config, engine *sim.Engine, log *slog.Logger) (s *Server, err error) {
	s = new(Server)
	if s.Binance, err = binanceserver.New(c.Binance, engine, log); err != nil {
		return nil, err
	}
	if s.OKX, err = okxserver.New(c.OKX, engine, log); err != nil {
		s.Binance.Close()
		return nil, err
	}
	s.Handler = s.OKX.Handler(s.Binance.Handler())
	return s, nil
}

// ChangeFaults changes the faults of all protocols.
func (s *Server) ChangeFaults(change func(*fault.Set)) {
	s.Binance.ChangeFaults(change)
	s.OKX.ChangeFaults(change)
}

// Close closes all websockets and waits until they have ended.
func (s *Server) Close() {
	s.OKX.Close()
	s.Binance.Close()
}
