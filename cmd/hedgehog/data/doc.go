// Package data has the commands of "hedgehog data", which import, fetch, show, delete and
// export stored history.
//
// All but replay open the node's database themselves.
package data
