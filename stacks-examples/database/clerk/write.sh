# Adds a row every second.
export PGPASSWORD="$(cat /run/secrets/password)" PGCONNECT_TIMEOUT=2
while sleep 1; do
  psql -q -h db -U postgres -c 'set client_min_messages = error' \
    -c 'create table if not exists entries (at timestamptz)' -c 'insert into entries values (now())'
done
