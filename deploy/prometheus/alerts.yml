# Prometheus alerts for Hedgehog. The severities are:
#
#   critical  trading has stopped or is at risk: act now
#   warning   act today
#   info      no action needed
#
# Each cluster has a job of its own, whose name begins with hedgehog.
#
# docs/reference/metrics.md describes the metrics.

groups:
  - name: hedgehog-cluster
    rules:
      # The severity is that of the problem. Those that often end by themselves do so within 75 seconds.
      - alert: HedgehogProblem
        expr: max by (job, severity, kind) (hedgehog_problems{severity=~"critical|warning"}) > 0
        for: 90s
        annotations:
          summary: "{{ $labels.job }} has the problem '{{ $labels.kind }}'"
          description: hedgehog status shows the problem and what to do about it.
      - alert: HedgehogNodeDown
        expr: up{job=~"hedgehog.*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Other nodes have taken over its symbols. Restart it, or remove it from the cluster if it will not return.
      - alert: HedgehogNodeNotReady
        expr: hedgehog_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: GET /readyz on the node lists the reasons.
      - alert: HedgehogNoQuorum
        expr: hedgehog_raft_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost the quorum"
          description: The node cannot reach a majority of the voters. It places no orders and accepts no changes until it can. If voters are permanently lost, see hedgehog cluster recover --help.
      - alert: HedgehogNoLeader
        expr: sum by (job) (hedgehog_raft_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the cluster has no leader"
          description: Leases cannot be renewed, so no node trades. Check that a majority of the voters is running and that they can reach each other.
      - alert: HedgehogMemberFailed
        expr: max by (job) (hedgehog_members{state="failed"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} nodes have failed"
          description: Another failure may cost the quorum. Restart the failed nodes or remove them from the cluster.
      - alert: HedgehogSymbolsWithoutLease
        expr: hedgehog_symbols_covered < hedgehog_symbols_owned
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} owns symbols without a lease"
          description: These symbols are not traded. The node cannot reach the leader, or the leader has no quorum.
      - alert: HedgehogTwoTraders
        expr: count by (job, symbol) (hedgehog_trading == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.symbol }} is traded by more than one node"
          description: This must not happen for longer than a handover. Only the node with the lease can place orders. Stop the other node, keep its logs and report a bug.
      - alert: HedgehogFailover
        expr: increase(hedgehog_takeovers_total{kind="failed_over"}[5m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has taken over the symbols of a failed node"
          description: hedgehog cluster events shows which symbols moved, and from which node.

  - name: hedgehog-trading
    rules:
      - alert: HedgehogUnprotectedPositions
        expr: max by (job) (hedgehog_positions_protection{state="unprotected"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} positions have a stop-loss that nothing watches"
          description: The exchange does not have the stop-loss, and no node can act on it. hedgehog trade positions shows the reason.
      - alert: HedgehogOrdersUnknown
        expr: increase(hedgehog_orders_total{outcome="unknown"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not know whether an order was placed"
          description: The trader queries the order before it places another. The exchange responds too slowly, or the connection to it is unreliable.
      - alert: HedgehogOrdersRefused
        expr: sum by (job, instance, outcome) (increase(hedgehog_orders_total{outcome=~"filter|rejected|failed"}[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: orders fail with the outcome {{ $labels.outcome }}"
          description: hedgehog status and the log show the reason. Usually the budget or the balance is too low.
      - alert: HedgehogTradingRefused
        expr: hedgehog_trading_refused == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.symbol }} could not place its latest order"
          description: hedgehog status shows the reason.
      - alert: HedgehogSlowDecisions
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(hedgehog_decision_latency_seconds_bucket[5m]))) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is slow to react to trades"
          description: The machine is overloaded, or the node owns too many symbols.
      - alert: HedgehogSlowOrders
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(hedgehog_order_latency_seconds_bucket[10m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: placing an order takes more than a second"
          description: The exchange is slow, or orders wait for its rate limits.
      - alert: HedgehogLoss
        expr: sum by (job, symbol, asset) (hedgehog_profit) < sum by (job, symbol, asset) (hedgehog_profit offset 1d)
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.symbol }} has lost {{ $labels.asset }} within a day"
          description: See hedgehog profit and hedgehog trade positions.
      - alert: HedgehogPartFailing
        expr: increase(hedgehog_part_restarts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.symbol }}: {{ $labels.part }} keeps failing"
          description: hedgehog status shows the reason.

  - name: hedgehog-market-data
    rules:
      - alert: HedgehogMarketDataLate
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(hedgehog_market_data_lag_seconds_bucket[5m]))) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives trades seconds late"
          description: The connection to the exchange is slow, or storing the trades is.
      - alert: HedgehogNoMarketData
        expr: time() - hedgehog_last_trade_timestamp_seconds > 900 and hedgehog_trading == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.symbol }} has had no trades for 15 minutes"
          description: hedgehog status shows whether the exchange has halted the symbol.
      - alert: HedgehogTradesMissing
        expr: increase(hedgehog_trades_missing_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.symbol }}: trades are missing"
          description: A gap was too large to fetch, or the exchange no longer had the trades. To get them from the exchange's archive, stop the node and run hedgehog data fill.
      - alert: HedgehogQueueFull
        expr: hedgehog_bus_fullest_queue_ratio{bus="own"} > 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot process its events fast enough"
          description: A queue that must not drop events is nearly full and delays the trade streams. Usually the disk is too slow.
      - alert: HedgehogForwardingDrops
        expr: increase(hedgehog_forward_dropped_events_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops events for {{ $labels.peer }}"
          description: The network between the two nodes is too slow or unreliable.

  - name: hedgehog-exchange
    rules:
      - alert: HedgehogLimitNear
        expr: |
          hedgehog_exchange_limit_used / hedgehog_exchange_limit > 0.85
          or hedgehog_exchange_limit_share_used / hedgehog_exchange_limit_share > 0.85
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is close to the exchange's rate limit {{ $labels.type }} for {{ $labels.interval }}"
          description: Requests are being delayed. Nodes with the same IP address or account have equal shares of the limit, and other programs count toward it.
      - alert: HedgehogExchangeSilence
        expr: hedgehog_exchange_silence_seconds > 0
        labels: {severity: critical}
        annotations:
          summary: "The exchange has blocked requests from {{ $labels.instance }}"
          description: This node, or another program with the same IP address, has exceeded a rate limit, or the exchange's firewall has blocked the address. The node sends no requests until the block ends.
      - alert: HedgehogClockUncertain
        expr: hedgehog_exchange_clock_error_seconds > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot estimate the exchange's clock exactly"
          description: The node can place orders only during a shorter part of each lease. The connection to the exchange is slow.

  - name: hedgehog-storage
    rules:
      - alert: HedgehogDatabaseFails
        expr: increase(hedgehog_database_failed_writes_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its database"
          description: The disk is full or defective. The trade streams wait, so no data is lost as long as the node keeps running.
      - alert: HedgehogStoringRetries
        expr: increase(hedgehog_storing_retries_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.symbol }}: storing its events fails repeatedly"
          description: The events are kept and written again. The log shows the error.
      - alert: HedgehogDatabaseSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(hedgehog_database_write_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: database writes take more than half a second"
          description: The disk is slow or overloaded.
