// Package live streams live data to browsers and terminals over websockets: the state of
// the cluster and its events when they change, the status of all nodes every second, and
// the events of the topics that the client watches. The messages are api.LiveFrame and
// api.LiveRequest.
//
// A slow client never delays the node or other clients. Each watched topic has a bounded
// queue, which drops its oldest events when it is full and counts them. Of the cluster
// state a client gets only the latest version. A client that reads nothing for
// Config.WriteTimeout, or does not respond to pings, is disconnected.
//
// Server.Serve handles one connection and blocks until it has ended. It writes in its own
// goroutine, and starts one that reads, one that polls the nodes' status, so that a node
// that does not respond delays nothing else, and one for each watched topic.
package live
