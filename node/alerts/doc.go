// Package alerts tells people what happens in the cluster, and lets them control it from Telegram.
//
// Every node has an Alerts with the same configuration, but only the leader calls Run, so that a chat
// gets each message once. What has been reported, and which commands have been handled, is a State
// that the cluster commits to its replicated log; the next leader continues from there:
//
//   - A command is committed before it is carried out. If the leader fails in between, the command is
//     lost, but never carried out twice.
//   - An alert is committed after one service has accepted it. If the leader fails in between, the alert
//     is sent twice, but never lost.
//   - Trades are read from the stored positions. Each service has a Cursor, which is committed after the service
//     has accepted a message. If the leader fails in between, that message is sent twice.
//
// Not every issue becomes an alert: triage withholds brief ones, and the symptoms of an outage of the exchange.
//
// Every node also runs RunFallback, which sends the critical alerts that the State does not show as delivered.
//
// Run starts two goroutines for each service (alerts and trades), one that watches the issues of the cluster,
// one that reads commands, and one for the heartbeat. None of them holds up trading or the others.
package alerts
