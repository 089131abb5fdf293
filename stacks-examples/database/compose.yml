# PostgreSQL with nightly backups and copies on two other nodes, and a program that writes to it.
name: ledger

services:
  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
    volumes: ["db:/var/lib/postgresql/data"]
    ports: ["5432:5432"]
    stop_grace_period: 1m

  # No registry has its image, so the image is part of the backups too.
  clerk:
    build: clerk
    secrets: [password]
    stop_grace_period: 1s

volumes:
  db:
    x-skep: {backup: daily, copies: 2}

secrets:
  password:
    file: password
