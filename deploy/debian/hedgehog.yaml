# Settings of the Hedgehog node on this machine. After a change: sudo systemctl restart hedgehog
# Every flag of "hedgehog node" is a setting: see man hedgehog-node.

# paper has real prices and play money. For an account at Binance, choose binance, binance-demo or
# binance-testnet. Its API key is not set here, but in files that only root can read:
#   sudo install -D -m 600 KEY    /etc/credstore/hedgehog.api-key
#   sudo install -D -m 600 SECRET /etc/credstore/hedgehog.api-secret
# For OKX, choose okx, okx-eea, okx-us, okx-au or okx-tr, or one of them with -demo. Its keys also have a passphrase:
#   sudo install -D -m 600 PASSPHRASE /etc/credstore/hedgehog.api-passphrase
exchange: paper

data-dir: /var/lib/hedgehog

# The web UI and the API. Before other machines can use them, create a token: see man hedgehog-token.
http: 127.0.0.1:8080

# For a cluster, run "sudo hedgehog cluster init" on the first server and "sudo hedgehog join" on the others.
