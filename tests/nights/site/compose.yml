services:
  web:
    image: local/python:1
    restart: always
    command: [sh, -c, "trap 'exit 0' TERM; echo ${RELEASE} >/tmp/index.html; httpd -f -p 8000 -h /tmp & wait"]
    healthcheck: {test: fetch 127.0.0.1 8000 /, interval: 3s}
    deploy: {replicas: 2}
    x-skep: {http: {url: "http://site.internal", port: 8000}}
