# Settings of the Hedgehog node on this machine. After a change: sudo systemctl restart hedgehog
# Every flag of "hedgehog node" is a setting: see man hedgehog-node.

# paper has real prices and play money. To change the exchange or its API key, run "sudo hedgehog setup".
# Editing this line is not enough: a node that has run refuses another account without --new-account.
exchange: paper

data-dir: /var/lib/hedgehog

# The web UI and the API. Before other machines can use them, create a token: see man hedgehog-token.
http: 127.0.0.1:8080

# For a cluster, run "sudo hedgehog cluster init" on the first server and "sudo hedgehog join" on the others.
