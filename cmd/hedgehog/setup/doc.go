// Package setup has the command "hedgehog setup", which leads from a fresh server to a running node.
//
// It works in two phases. The questions check each answer against the exchange or Telegram, and collect a plan. Only after the
// last answer is the plan applied: files are written, the node is started, and its API gets the limits. If the node does not
// start with the new files, the former ones return.
//
// Secrets go only into files of this server.
package setup
