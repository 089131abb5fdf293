# The worker and the job put up with a missing database. Their failures would hide a view's silence about the site.
x-app: &app
  image: local/python:1
  volumes: [./shop.py:/shop.py:ro]
  depends_on: {db: {condition: service_healthy}}
services:
  db:
    image: local/postgres:1
    restart: always
    command:
      - sh
      - -c
      - |
        cd /var/lib/postgresql/data
        if [ -e recover ]; then for step in $$(seq 26); do echo "recovering: $$step of 26" | tee recover; sleep 10; done; rm recover; fi
        sleep 25; echo host all all all trust >/tmp/hba; exec /entrypoint postgres -c hba_file=/tmp/hba
    environment: {POSTGRES_PASSWORD: unused}
    volumes: [db:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 5s, timeout: 4s, start_period: 60s}
    deploy: {placement: {constraints: ["node.hostname == host${DATABASE}"]}}
  web:
    <<: *app
    restart: ${RESTART}
    command: python3 /shop.py web ${UNCONNECTED}
    healthcheck: {test: fetch 127.0.0.1 8000 /, interval: 5s, timeout: 4s, start_period: 10s}
    deploy: {replicas: "${REPLICAS}"}
    x-skep: {http: {url: "http://site.internal", port: 8000}}
  worker:
    <<: *app
    restart: always
    command: python3 /shop.py worker
  report:
    image: local/postgres:1
    command: [sh, -c, "timeout 5 psql -h db -U postgres -c 'select count(*) from visits' || echo no report"]
    deploy: {mode: replicated-job}
    x-skep: {schedule: "@every 1m"}
volumes: {db: {}}
