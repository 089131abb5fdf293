# A database, a migration before each new version, and a nightly job. If one service fails, the whole release is taken back.
x-skep: {on_failure: rollback}

x-client: &client
  image: postgres:15
  environment: {PGHOST: db, PGUSER: postgres, VERSION: "${VERSION:-1}"}
  secrets: [db_password]
  entrypoint: [bash, -c, 'PGPASSWORD=$$(cat /run/secrets/db_password) exec "$$@"', --]
  depends_on: {db: {condition: service_healthy}}

services:
  db:
    image: postgres:15
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/db_password}
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 1m, start_interval: 1s}

  app:
    <<: *client
    init: true
    pre_start:
      - command: [psql, -c, "create table if not exists visits (at timestamptz default now())"]
      - command: [psql, -c, "alter table visits add column if not exists version_${VERSION:-1} text"]
    command: [bash, -c, 'while sleep 1; do psql -qc "insert into visits default values"; done']
    deploy:
      update_config: {order: start-first, monitor: 1s}

  report:
    <<: *client
    command: [psql, -Atc, "select count(*) || ' visits' from visits"]
    deploy: {mode: replicated-job}
    x-skep: {schedule: "0 3 * * * Europe/Berlin"}

volumes:
  data:

secrets:
  db_password: {file: ./db_password}
