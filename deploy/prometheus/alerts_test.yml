# Tests of the alerts: promtool test rules alerts_test.yml

rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a node dies, and another one takes over its symbol
    interval: 15s
    input_series:
      - {series: 'up{job="hedgehog", instance="n1"}', values: 1x40}
      - {series: 'up{job="hedgehog", instance="n2"}', values: 1x4 0x36}
      - {series: 'hedgehog_trading{instance="n1", symbol="XRPUSDT"}', values: _x6 1x34}
      - {series: 'hedgehog_trading{instance="n2", symbol="XRPUSDT"}', values: 1x4 stale}
      - {series: 'hedgehog_takeovers_total{instance="n1", kind="failed_over"}', values: 0x6 1x34}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="HedgehogFailover", instance="n1"}', value: 1}
          - {labels: '{alertname="HedgehogNodeDown", instance="n2"}', value: 1}

  - name: a loss limit is reached, beside a notice and a brief warning
    interval: 15s
    input_series:
      - {series: 'hedgehog_problems{job="hedgehog", instance="n1", severity="critical", kind="limit"}', values: 0x4 1x36}
      - {series: 'hedgehog_problems{job="hedgehog", instance="n2", severity="critical", kind="limit"}', values: 0x4 1x36}
      - {series: 'hedgehog_problems{job="hedgehog", instance="n1", severity="notice", kind="no heartbeat"}', values: 1x40}
      - {series: 'hedgehog_problems{job="hedgehog", instance="n1", severity="warning", kind="order refused"}', values: 0x11 1x4 0x23}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: count by (alertname, severity, kind) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="HedgehogProblem", severity="critical", kind="limit"}', value: 1}

  - name: two nodes trade a symbol, for longer than a handover takes
    interval: 15s
    input_series:
      - {series: 'hedgehog_trading{instance="n1", symbol="XRPUSDT"}', values: 1x40}
      - {series: 'hedgehog_trading{instance="n2", symbol="XRPUSDT"}', values: _x4 1x36}
      - {series: 'hedgehog_trading{instance="n1", symbol="BTCUSDT"}', values: 1x6 stale}
      - {series: 'hedgehog_trading{instance="n2", symbol="BTCUSDT"}', values: _x5 1x35}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m45s, exp_samples: []}
      - expr: count by (alertname, symbol) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="HedgehogTwoTraders", symbol="XRPUSDT"}', value: 1}

  - name: a majority of the voters is lost
    interval: 15s
    input_series:
      - {series: 'hedgehog_raft_quorum{instance="n1"}', values: 1x4 0x36}
      - {series: 'hedgehog_raft_leader{job="hedgehog", instance="n1"}', values: 1x4 0x36}
      - {series: 'hedgehog_symbols_owned{instance="n1"}', values: 3x40}
      - {series: 'hedgehog_symbols_covered{instance="n1"}', values: 3x4 0x36}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="HedgehogNoLeader"}', value: 1}
          - {labels: '{alertname="HedgehogNoQuorum"}', value: 1}
          - {labels: '{alertname="HedgehogSymbolsWithoutLease"}', value: 1}

  - name: positions are unprotected, at first only during a failover
    interval: 15s
    input_series:
      - {series: 'hedgehog_positions_protection{job="hedgehog", instance="n1", state="unprotected"}', values: 0x4 2x1 0x10 2x24}
      - {series: 'hedgehog_positions_protection{job="hedgehog", instance="n2", state="unprotected"}', values: 0x4 2x1 0x10 2x24}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="HedgehogUnprotectedPositions"}', value: 1}

  - name: no trades of a symbol that is traded, and of one that is not
    interval: 1m
    input_series:
      - {series: 'hedgehog_last_trade_timestamp_seconds{instance="n1", symbol="XRPUSDT"}', values: 0x30}
      - {series: 'hedgehog_last_trade_timestamp_seconds{instance="n1", symbol="BTCUSDT"}', values: 0x30}
      - {series: 'hedgehog_trading{instance="n1", symbol="XRPUSDT"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: []}
      - expr: count by (alertname, symbol) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HedgehogNoMarketData", symbol="XRPUSDT"}', value: 1}

  - name: one symbol loses money, while another one moves to a node that knows its whole profit
    interval: 5m
    input_series:
      - {series: 'hedgehog_profit{instance="n1", symbol="XRPUSDT", asset="USDT"}', values: 50x300 40x100}
      - {series: 'hedgehog_profit{instance="n1", symbol="BTCUSDT", asset="USDT"}', values: 70x300 stale}
      - {series: 'hedgehog_profit{instance="n2", symbol="BTCUSDT", asset="USDT"}', values: _x301 70x99}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25h, exp_samples: []}
      - expr: count by (alertname, symbol) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - {labels: '{alertname="HedgehogLoss", symbol="XRPUSDT"}', value: 1}

  - name: two clusters trade the same symbols, on nodes with the same names
    interval: 5m
    input_series:
      - {series: 'hedgehog_trading{job="hedgehog", instance="n1", symbol="XRPUSDT"}', values: 1x400}
      - {series: 'hedgehog_trading{job="hedgehog-paper", instance="n1", symbol="XRPUSDT"}', values: 1x400}
      - {series: 'hedgehog_last_trade_timestamp_seconds{job="hedgehog", instance="n1", symbol="XRPUSDT"}', values: 0+300x400}
      - {series: 'hedgehog_last_trade_timestamp_seconds{job="hedgehog-paper", instance="n1", symbol="XRPUSDT"}', values: 0+300x400}
      - {series: 'hedgehog_profit{job="hedgehog", instance="n1", symbol="XRPUSDT", asset="USDT"}', values: 50x300 40x100}
      - {series: 'hedgehog_profit{job="hedgehog-paper", instance="n1", symbol="XRPUSDT", asset="USDT"}', values: 50x300 90x100}
      - {series: 'hedgehog_raft_leader{job="hedgehog", instance="n1"}', values: 1x400}
      - {series: 'hedgehog_raft_leader{job="hedgehog-paper", instance="n1"}', values: 1x300 0x100}
      - {series: 'up{job="hedgehog-paper", instance="n2"}', values: 1x300 0x100}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25h, exp_samples: []}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - {labels: '{alertname="HedgehogLoss", job="hedgehog"}', value: 1}
          - {labels: '{alertname="HedgehogNoLeader", job="hedgehog-paper"}', value: 1}
          - {labels: '{alertname="HedgehogNodeDown", job="hedgehog-paper"}', value: 1}
