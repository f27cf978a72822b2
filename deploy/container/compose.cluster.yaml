# A demonstration: three nodes and the simulated exchange on one machine. From the root of the repository:
#
#   docker build --tag hedgehog --file deploy/container/Dockerfile .
#   export COMPOSE_FILE=deploy/container/compose.cluster.yaml HEDGEHOG_SECRET=$(docker run --rm hedgehog cluster keygen)
#   docker compose up --detach
#   docker compose exec a hedgehog status --wait 1m
#   docker compose exec a hedgehog trade start BTCUSDT ETHUSDT XRPUSDT --strategy grid --budget 500
#   docker compose kill b
#   docker compose exec a hedgehog cluster symbols
#
# The web UI at http://127.0.0.1:8081 needs a token. Once that exists, so do commands:
#
#   docker compose exec a hedgehog token create admin --role admin
#   docker compose exec --env HEDGEHOG_TOKEN=TOKEN a hedgehog status
name: hedgehog-demo
x-node: &node
  image: hedgehog
  pull_policy: never
  stop_grace_period: 30s
  environment:
    HEDGEHOG_EXCHANGE: http://exchange:9090
    HEDGEHOG_BIND: 0.0.0.0:7946
    HEDGEHOG_JOIN: a:7946,b:7946,c:7946
    HEDGEHOG_BOOTSTRAP_EXPECT: 3
    HEDGEHOG_SECRET: ${HEDGEHOG_SECRET:?see the top of this file}
services:
  exchange:
    image: hedgehog
    pull_policy: never
    command: exchange --symbols BTCUSDT,ETHUSDT,XRPUSDT --listen 0.0.0.0:9090 --data-dir /var/lib/hedgehog
    healthcheck: {disable: true}
  a: {<<: *node, hostname: a, ports: ["127.0.0.1:8081:8080"]}
  b: {<<: *node, hostname: b, ports: ["127.0.0.1:8082:8080"]}
  c: {<<: *node, hostname: c, ports: ["127.0.0.1:8083:8080"]}
