# A web server on the manager and one on the worker. Hosts have this directory at /mnt/web.
name: web

services:
  on-manager: &server
    image: busybox
    command: [busybox, httpd, -f, -h, /web]
    # As the first process, httpd ignores SIGTERM.
    stop_signal: SIGKILL
    volumes: ["/mnt/web:/web:ro"]
    ports: ["8081:80"]
    deploy: {placement: {constraints: [node.role == manager]}}

  on-worker:
    <<: *server
    ports: ["8082:80"]
    deploy: {placement: {constraints: [node.role == worker]}}
