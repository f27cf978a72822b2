// Package api defines a node's HTTP API: the JSON types of requests and responses, and
// Client, which calls it. The node's handlers, the command line and Go programs share
// them. All paths are relative to /api/v1.
//
// The comments of the types are also the texts of the API's description, so they use the names in JSON. A field that
// is missing in JSON is 0, nil or empty in Go.
//
// In a request, the tag "value" says how people may type a field. Nodes convert these forms of package human to plain
// JSON, and the page's forms check them:
//
//	symbol    BTCUSDT or btc/usdt
//	number    1000 or 1_000
//	fraction  0.05 or 5%
//	duration  90m or 1.5 hours
//	table     0s=0.07,1h30m=0.02 or 0m=7%, 90m=2%
//	count     a JSON number, or a whole number in a string
//	book      an object with fields of strategy.Settings
//
// The tag of a list or a map applies to its elements.
//
// An error response has the body {"error": "…"} and one of these statuses:
//
//	400  the request is invalid
//	401  a valid token is required
//	403  the token's role is not sufficient
//	404  the symbol, node, token or path does not exist
//	409  the request conflicts with the current state
//	429  too many wrong tokens, or too many live connections with one token
//	503  the node is not ready
package api
