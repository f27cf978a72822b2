// Package app has everything that users can ask of a node or change in its cluster, as plain methods. Each subject has a
// type, such as Cluster, Settings or Research, with only the fields that it uses. New connects them, and App lists them.
// The HTTP API, alerts, Telegram, the live feed and the metrics call them.
//
// Queries are answered for the whole cluster: a node asks the others and merges their answers. Changes are
// committed to the replicated log, so users can send them to any node.
package app
