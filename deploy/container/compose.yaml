# One node; see docs/operations/container.md. In this directory:
#
#   docker compose run --rm hedgehog setup
#   docker compose up --detach
#
# "docker compose down --volumes" deletes the positions, the API key and the backups.
name: hedgehog
services:
  hedgehog:
    build: {context: ../.., dockerfile: deploy/container/Dockerfile}
    hostname: hedgehog
    restart: unless-stopped
    stop_grace_period: 30s
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["data:/var/lib/hedgehog"]
    logging: {driver: local}
volumes:
  data:
