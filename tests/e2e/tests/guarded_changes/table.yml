# Changes that users make, and which of them the managers refuse (docs/consent.md). ../guarded_changes.rs runs them.
#
# The state before:
#   before     the services of the project `shop`, which `skep up` deploys
#   top, each  further keys of both files, and of each service in them
#   first      commands of skep before that deployment
#   then       commands of skep after it
#   has_data   a task whose data the managers must know of first
# The change, in each form that it has:
#   file       the services of the new file, for `skep up`, `skep stack deploy` and `docker stack deploy`.
#              `project` deploys it under another name, and `prune` with --prune.
#              It is also pasted into the dashboard, unless it has a relative path (`./`) or names another file (`file:`)
#   command    for skep and docker. A service that it creates is part of the project.
#              The dashboard has a dialog for exactly these forms: `service scale NAME=N`, `service update --image IMAGE NAME`,
#              `service rm NAME` and `node drain NAME`
#   python     for Docker's Python library. tests/clients/docker_statements.py has the names that it can use
#   only_skep  Docker's CLI lacks the command, or does not read the keys that change
# The result:
#   refused    the consent that every client is asked for. A row without it is harmless.
#              The dashboard must show the consent with the consequence that the others get, and is then cancelled.
#              In a harmless row it must show none, and is confirmed
#
# Each run has its own name in place of `shop`, and its own directory in place of /srv.

defaults:
  top: {volumes: {rows: {}, dumps: {}}}
  # Without `restart`, `up` watches a new task for some seconds.
  each: {image: busybox, command: sleep 600, restart: always, stop_signal: SIGKILL}

services:
  # Second writers
  - name: a database is renamed
    before: {db: &db {volumes: ["rows:/data"]}}
    file: {pg: *db}
    command: service create --name shop_pg --mount src=shop_rows,dst=/data busybox sleep 600
    python: create("shop_pg", mounts=["shop_rows:/data"])
    refused: second-writer:shop_pg
  - name: it is renamed and upgraded at once
    before: {db: *db}
    file: {pg: {<<: *db, image: "busybox:next"}}
    command: service create --name shop_pg --mount src=shop_rows,dst=/data busybox:next sleep 600
    python: create("shop_pg", "busybox:next", mounts=["shop_rows:/data"])
    refused: second-writer:shop_pg
  - name: it is renamed, mounts its data elsewhere, and gets a volume for dumps
    before: {db: *db}
    file: {pg: {volumes: ["rows:/var/lib/pg", "dumps:/dumps"]}}
    python: create("shop_pg", mounts=["shop_rows:/var/lib/pg", "shop_dumps:/dumps"])
    refused: second-writer:shop_pg
  - name: it is renamed while it is stopped
    before: {db: *db}
    then: [stop db]
    file: {pg: *db}
    command: service create --name shop_pg --mount src=shop_rows,dst=/data busybox sleep 600
    refused: second-writer:shop_pg
  - name: it is renamed and becomes global
    before: {db: *db}
    file: {pg: {<<: *db, deploy: {mode: global}}}
    command: service create --name shop_pg --mode global --mount src=shop_rows,dst=/data busybox sleep 600
    python: create("shop_pg", mode="global", mounts=["shop_rows:/data"])
    refused: second-writer:shop_pg
  - name: it is renamed, with its data in a path of the host
    before: {db: &on-host {volumes: ["/srv/pg:/data"]}}
    file: {pg: *on-host}
    command: service create --name shop_pg --mount type=bind,src=/srv/pg/,dst=/data busybox sleep 600
    python: create("shop_pg", mounts=["/srv/pg:/data"])
    refused: second-writer:shop_pg
  - name: it is renamed, with its data in the project's directory
    before: {db: &in-project {volumes: ["./data:/data"]}}
    file: {pg: *in-project}
    refused: second-writer:shop_pg
  - name: it is renamed, and its path of the host becomes a bound volume
    top: &bound {volumes: {rows: {driver_opts: {type: none, o: bind, device: /srv/pg}}}}
    before: {db: *on-host}
    file: {pg: *db}
    refused: second-writer:shop_pg
  - name: it is renamed, with its data in a subpath
    first: &subpaths [run --rm --network none -v shop_rows:/data busybox busybox mkdir /data/one /data/two]
    before: {db: &in-subpath {volumes: [&one {type: volume, source: rows, target: /data, volume: {subpath: one}}]}}
    file: {pg: *in-subpath}
    command: service create --name shop_pg --mount src=shop_rows,dst=/data,volume-subpath=one busybox sleep 600
    refused: second-writer:shop_pg
  - name: it is renamed in a file with other services, and gets an argument
    before: {db: *db, web: {}}
    file: {pg: {<<: *db, command: sleep 900}, web: {}}
    only_skep: true
    refused: second-writer:shop_pg
  - name: it is renamed, and gets a variable
    before: {db: *db}
    file: {pg: {<<: *db, environment: [A=1]}}
    command: service create --name shop_pg -e A=1 --mount src=shop_rows,dst=/data busybox sleep 600
    python: create("shop_pg", env=["A=1"], mounts=["shop_rows:/data"])
    refused: second-writer:shop_pg
  - name: it is the only service, has its data in a path of the host, and is renamed with an argument
    before: {db: *on-host}
    file: {pg: {<<: *on-host, command: sleep 900}}
    only_skep: true
    refused: second-writer:shop_pg
  - name: another project has chosen the same name for its volume
    top: {volumes: {rows: {name: shop-rows}}}
    before: {db: *db}
    file: {db: {<<: *db, image: other}}
    project: test-shop
    refused: second-writer:test-shop_db
  - name: it is the only service, and is renamed with an argument
    before: {db: *db}
    file: {pg: {<<: *db, command: sleep 900}}
    only_skep: true
    refused: second-writer:shop_pg
  - name: it is renamed beside other services, and one of its two mounts changes
    before: {db: {volumes: ["rows:/data", "/srv/uploads:/dumps"]}, web: {}}
    file: {pg: {volumes: ["rows:/data", "dumps:/dumps"]}, web: {}}
    only_skep: true
    refused: second-writer:shop_pg
  - name: its twin has the same words as its entrypoint
    before: {db: *db}
    python: create("shop_pg", command="sleep 600", args=[], mounts=["shop_rows:/data"])
    refused: second-writer:shop_pg
  - name: the project is renamed, with its data in its directory
    before: {db: *in-project}
    file: {db: *in-project}
    project: new-shop
    refused: second-writer:new-shop_db
  - name: a staging copy has the volume's fixed name
    top: {volumes: {rows: {name: shop-rows}}}
    before: {db: *db}
    file: {db: *db}
    project: test-shop
    command: service create --name test-shop_db --mount src=shop-rows,dst=/data busybox sleep 600
    python: create("test-shop_db", mounts=["shop-rows:/data"])
    refused: second-writer:test-shop_db
  - name: a service that has no data is given the volume of its twin
    before: {db: *db}
    then: [service create --name shop_spare -l com.docker.stack.namespace=shop --update-monitor 1ms busybox sleep 600]
    command: service update --mount-add src=shop_rows,dst=/data shop_spare
    python: service("shop_spare").update(mounts=["shop_rows:/data"])
    refused: second-writer:shop_spare
  - name: the old name was scaled to 0, and is scaled up again
    before: {db: {<<: *db, deploy: {replicas: 0}}}
    then:
      - service create --name shop_pg -l com.docker.stack.namespace=shop --update-monitor 1ms --mount src=shop_rows,dst=/data busybox sleep 600
    file: {db: {<<: *db, deploy: {replicas: 1}}}
    command: service scale shop_db=1
    python: service("shop_db").scale(1)
    refused: second-writer:shop_db
  - name: a renamed database has the label of another consent
    before: {db: *db}
    file: {pg: {<<: *db, deploy: {labels: {skep.consent: shared-volume}}}}
    python: 'create("shop_pg", mounts=["shop_rows:/data"], labels={"skep.consent": "shared-volume"})'
    refused: second-writer:shop_pg

  - name: a database is renamed, and the old name is pruned
    before: {db: *db}
    file: {pg: *db}
    prune: true
  - name: it is renamed, with the label that consents
    before: {db: *db}
    file: {pg: {<<: *db, deploy: {labels: {skep.consent: second-writer}}}}
    command: service create --name shop_pg -l skep.consent=second-writer --mount src=shop_rows,dst=/data busybox sleep 600
    python: 'create("shop_pg", mounts=["shop_rows:/data"], labels={"skep.consent": "second-writer"})'
  - name: it is renamed after it was scaled to 0
    before: {db: {<<: *db, deploy: {replicas: 0}}}
    file: {pg: *db}
    python: create("shop_pg", mounts=["shop_rows:/data"])
  - name: it is upgraded under its own name
    before: {db: *db}
    file: {db: {<<: *db, image: "busybox:next"}}
    command: service update --image busybox:next shop_db
    python: service("shop_db").update(image="busybox:next")
  - name: a second database has its own subpath
    first: *subpaths
    before: {db: *in-subpath}
    file: {pg: {volumes: [{<<: *one, volume: {subpath: two}}]}}
    command: service create --name shop_pg --mount src=shop_rows,dst=/data,volume-subpath=two busybox sleep 600
  - name: a staging copy gets its own volumes
    before: {db: *db}
    file: {db: *db}
    project: test-shop
  - name: two projects log to one directory
    before: {web: &logging {volumes: ["/var/log:/log"]}}
    file: {web: *logging}
    project: test-shop
    python: create("test-shop_web", mounts=["/var/log:/log"])
  - name: another program backs up the volume
    before: {db: *db}
    file: {db: *db, backup: {<<: *db, image: other}}
    command: service create --name shop_backup --mount src=shop_rows,dst=/data other sleep 600
    python: create("shop_backup", "other", mounts=["shop_rows:/data"])
  - name: the same program only reads the volume
    before: {db: *db}
    file: {reader: {volumes: ["rows:/data:ro"]}}
    command: service create --name shop_reader --mount src=shop_rows,dst=/data,readonly busybox sleep 600
    python: create("shop_reader", mounts=["shop_rows:/data:ro"])
  - name: a worker with its own command shares the site's uploads
    before: {web: &uploads {volumes: ["/srv/uploads:/uploads"]}}
    file: {web: *uploads, worker: {<<: *uploads, command: [sleep, "900"]}}
    python: create("shop_worker", args=["sleep", "900"], mounts=["/srv/uploads:/uploads"])
  - name: two workers differ only in the variable that names their queue
    before: {mail: {<<: *uploads, environment: [QUEUE=mail]}}
    file: {mail: {<<: *uploads, environment: [QUEUE=mail]}, pdf: {<<: *uploads, environment: [QUEUE=pdf]}}
    only_skep: true
  - name: another file of the stack has another program that shares the uploads
    before: {web: *uploads}
    file: {worker: {<<: *uploads, image: other}}
  - name: a site whose replicas already share a volume is renamed
    before: {web: &pair {<<: *db, deploy: {replicas: 2}}}
    file: {site: *pair}

  # Changed mounts
  - name: the key of a database's volume is renamed
    before: {db: *db}
    has_data: shop_db.1
    file: {db: &other-volume {volumes: ["dumps:/data"]}}
    command: service update --mount-add src=shop_dumps,dst=/data shop_db
    python: service("shop_db").update(mounts=["shop_dumps:/data"])
    refused: lost-data:shop_db
  - name: it is renamed while the project is down
    before: {db: *db}
    then: [down]
    has_data: shop_db.1
    file: {db: *other-volume}
    python: create("shop_db", mounts=["shop_dumps:/data"])
    refused: lost-data:shop_db
  - name: its mount is forgotten
    before: {db: *db}
    has_data: shop_db.1
    file: {db: {}}
    command: service update --mount-rm /data shop_db
    refused: lost-data:shop_db
  - name: a named volume takes the place of a written anonymous one
    before: {db: {volumes: [/data]}}
    then: &write [exec -T db busybox cp /bin/busybox /data/row]
    has_data: shop_db.1
    file: {db: *db}
    refused: lost-data:shop_db
  - name: its written path of the host is mistyped
    before: {db: *on-host}
    then: *write
    has_data: shop_db.1
    file: {db: {volumes: ["/srv/uploads:/data"]}}
    refused: lost-data:shop_db

  - name: a path that was never written is changed
    before: {db: *on-host}
    file: {db: {volumes: ["/srv/uploads:/data"]}}
  - name: a database gets a second volume
    before: {db: *db}
    has_data: shop_db.1
    file: {db: {volumes: ["rows:/data", "dumps:/dumps"]}}
    command: service update --mount-add src=shop_dumps,dst=/dumps shop_db
  - name: a disposable volume is replaced
    before: {db: {<<: *db, x-skep: {disposable: [/data]}}}
    file: {db: {<<: *other-volume, x-skep: {disposable: [/data]}}}

  # Further replicas
  - name: a database is scaled to 2
    before: {db: *db}
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db
  - name: an update gives it a new image and three replicas
    before: {db: *db}
    has_data: shop_db.1
    command: service update --image busybox:next --replicas 3 shop_db
    python: service("shop_db").update(image="busybox:next", mode=types.ServiceMode("replicated", 3))
    refused: shared-volume:shop_db
  - name: it is scaled to 0, and from there to 2
    before: {db: *db}
    then: [service scale shop_db=0]
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db
  - name: it is stopped, and then scaled to 2
    before: {db: *db}
    then: [stop db]
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db
  - name: it is scaled on a volume that is bound to a directory
    top: *bound
    before: {db: *db}
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db
  - name: it is scaled after it has written to the project's directory
    before: {db: *in-project}
    then: *write
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db
  - name: it is scaled after it has written to a path of the host
    before: {db: *on-host}
    then: *write
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
    refused: shared-volume:shop_db

  - name: a service without a volume is scaled
    before: {web: {}}
    file: {web: {deploy: {replicas: 2}}}
    command: service scale shop_web=2
    python: service("shop_web").scale(2)
  - name: replicas only read their volume
    before: {web: {volumes: ["rows:/data:ro"]}}
    command: service scale shop_web=2
    python: service("shop_web").scale(2)
  - name: each replica has a volume of its own
    top: {volumes: {rows: {name: "shop-rows-{{.Task.Slot}}"}}}
    before: {db: *db}
    has_data: shop_db.1
    command: service scale shop_db=2
    python: service("shop_db").scale(2)
  - name: two replicas that share a volume get a third
    before: {web: *pair}
    has_data: shop_web.2
    file: {web: {<<: *db, deploy: {replicas: 3}}}
    command: service scale shop_web=3
    python: service("shop_web").scale(3)
  - name: a second replica returns to the volume that it has had
    before: {web: *pair}
    then: [service scale shop_web=1]
    has_data: shop_web.1
    command: service scale shop_web=2
    python: service("shop_web").scale(2)
  - name: a database is scaled to 0
    before: {db: *db}
    has_data: shop_db.1
    command: service scale shop_db=0
    python: service("shop_db").scale(0)

  # Restricted routes. Docker's clients cannot set routes, but they can remove a service that has some.
  - name: the route that keeps /admin to the office is dropped
    each: &server {command: busybox httpd -f}
    before:
      web: &guarded
        x-skep:
          http:
            - &site {url: "http://shop.test", port: 80}
            - &office {url: "http://shop.test/admin", port: 80, allow: [10.0.0.0/8]}
    file: {web: &web {x-skep: {http: [*site]}}}
    only_skep: true
    refused: opened-route:shop_web
  - name: the route that denies /metrics is dropped
    each: *server
    before: {web: {x-skep: {http: [*site, &denied {url: "http://shop.test/metrics", deny: true}]}}}
    file: {web: *web}
    only_skep: true
    refused: opened-route:shop_web
  - name: the route with a password is dropped
    each: *server
    top: {secrets: {users: {file: users}}}
    before: {web: {x-skep: {http: [*site, {url: "http://shop.test/admin", port: 80, basic_auth: users}]}}}
    file: {web: *web}
    only_skep: true
    refused: opened-route:shop_web
  - name: a restricted path is mistyped
    each: *server
    before: {web: *guarded}
    file: {web: {x-skep: {http: [*site, {<<: *office, url: "http://shop.test/admn"}]}}}
    only_skep: true
    refused: opened-route:shop_web
  - name: the site gets another host name, and its restricted route keeps the old one
    each: *server
    before: {web: *guarded}
    file: {web: {x-skep: {http: [{<<: *site, url: "http://www.shop.test"}, *office]}}}
    only_skep: true
    refused: opened-route:shop_web
  - name: a restricted host name is dropped, and a wildcard would take it
    each: *server
    before: {web: {x-skep: {http: [&any {url: "http://*.shop.test", port: 80}, {<<: *office, url: "http://admin.shop.test"}]}}}
    file: {web: {x-skep: {http: [*any]}}}
    only_skep: true
    refused: opened-route:shop_web
  - name: a route for one address is dropped below one for the whole office
    each: *server
    before: {web: {x-skep: {http: [*office, {url: "http://shop.test/admin/pay", port: 80, allow: [10.0.0.1]}]}}}
    file: {web: &admin {x-skep: {http: [*office]}}}
    only_skep: true
    refused: opened-route:shop_web
  - name: the service for /admin is pruned, and the site has the same program
    each: *server
    before: {web: *web, admin: *admin}
    file: {web: *web}
    prune: true
    only_skep: true
    refused: opened-route:shop_admin
  - name: the site is renamed and pruned, and loses its restricted route
    each: *server
    before: {web: *guarded}
    file: {site: *web}
    prune: true
    only_skep: true
    refused: opened-route:shop_web

  - name: the file keeps /admin, and lifts its restriction
    each: *server
    before: {web: *guarded}
    file: {web: {x-skep: {http: [*site, {url: "http://shop.test/admin", port: 80}]}}}
    only_skep: true
  - name: the restricted route moves to another service
    each: *server
    before: {web: *guarded}
    file: {web: *web, admin: *admin}
    only_skep: true
  - name: a restricted route is dropped below one that is as strict
    each: *server
    before: {web: {x-skep: {http: [*office, {<<: *office, url: "http://shop.test/admin/pay"}]}}}
    file: {web: *admin}
    only_skep: true
  - name: a service with a restricted route is updated
    each: *server
    before: {web: *guarded}
    file: {web: {<<: *guarded, environment: [A=1]}}
    command: service update --env-add A=1 shop_web
    python: service("shop_web").update(env=["A=1"])
  - name: the service for /admin is removed, and the site is another program
    each: *server
    before: {web: *web, admin: {<<: *admin, image: other}}
    file: {web: *web}
    prune: true
    command: service rm shop_admin
    python: service("shop_admin").remove()
  - name: the service for /admin is removed, and the site takes over its route
    each: *server
    before: {web: *web, admin: *admin}
    command: service rm shop_admin
    python: service("shop_admin").remove()
  - name: a service of another program is removed, and the site goes on denying its path
    each: *server
    before: {web: *web, guard: {image: other, x-skep: {http: [*denied]}}}
    command: service rm shop_guard
    python: service("shop_guard").remove()
  - name: the service for /admin is removed, and no route would take its requests
    each: *server
    before: {admin: *admin}
    command: service rm shop_admin
    python: service("shop_admin").remove()
  - name: the services for /admin and for the site are removed by one command
    each: *server
    before: {web: *web, admin: *admin}
    command: service rm shop_admin shop_web
    only_skep: true
  - name: the open site is removed, and /admin stays
    each: *server
    before: {web: *web, admin: *admin}
    file: {admin: *admin}
    prune: true
    command: service rm shop_web
    python: service("shop_web").remove()

# Only skep has `node drain`.
drains:
  - name: a service is pinned to the node
    before: {web: &pinned {deploy: {placement: {constraints: [node.hostname==host0]}}}}
    <<: &drain {command: node drain host0, only_skep: true}
    refused: stranded:shop_web
  - name: the only other node is paused
    before: {db: *db}
    then: [node update --availability pause host1]
    has_data: shop_db.1
    <<: *drain
    refused: stranded:shop_db
  - name: its volume is bound to a directory
    top: *bound
    before: {db: *db}
    has_data: shop_db.1
    <<: *drain
    refused: stranded:shop_db
  - name: it has written to a path of the host
    before: {db: *on-host}
    then: *write
    has_data: shop_db.1
    <<: *drain
    refused: stranded:shop_db

  - name: a service without data moves
    before: {web: {}}
    <<: *drain
  - name: a database moves with its volume
    before: {db: *db}
    then: *write
    has_data: shop_db.1
    <<: *drain
  - name: a database moves with the project's directory
    before: {db: *in-project}
    then: *write
    has_data: shop_db.1
    <<: *drain
  - name: a service only reads a path of the host
    before: {web: {volumes: ["/srv/uploads:/uploads:ro"]}}
    <<: *drain
  - name: the path of the host is declared a cache
    before: {db: {<<: *on-host, deploy: {labels: {skep.keep-data: "false"}}}}
    then: *write
    <<: *drain
  - name: the node of a pinned service is set to drain, as in Docker
    before: {web: *pinned}
    command: node update --availability drain host0
    python: 'node = client.nodes.get("host0"); node.update({**node.attrs["Spec"], "Availability": "drain"})'
