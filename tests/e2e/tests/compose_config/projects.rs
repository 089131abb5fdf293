//! The projects that both programs read.

/// One call of both programs.
pub(super) struct Case {
    /// Where they run.
    pub(super) directory: &'static str,
    pub(super) flags: &'static [&'static str],
    pub(super) variables: &'static [(&'static str, &'static str)],
}

const fn case(
    directory: &'static str,
    flags: &'static [&'static str],
    variables: &'static [(&'static str, &'static str)],
) -> Case {
    Case { directory, flags, variables }
}

pub(super) const CASES: &[Case] = &[
    case("My Shop", &[], &[("WHO", "shell"), ("EMPTY", "shell")]),
    case("My Shop/below/deeper", &["--profile", "debug"], &[("COMPOSE_PROJECT_NAME", "trial")]),
    case("My Shop", &["-f", "compose.yaml", "-p", "one"], &[("COMPOSE_PROFILES", "*")]),
    case("My Shop", &["--env-file", "other.env", "--env-file", "web.env"], &[]),
    case("My Shop", &[], &[("COMPOSE_DISABLE_ENV_FILE", "1")]),
    case("parts", &[], &[("WHO", "shell")]),
    case("listed", &[], &[]),
    case("listed", &[], &[("COMPOSE_FILE", "sub/a.yml;sub/a.yml"), ("COMPOSE_PATH_SEPARATOR", ";")]),
    case("listed", &["-f", "sub/a.yml"], &[("COMPOSE_ENV_FILES", ".env,../My Shop/other.env")]),
    case("listed", &["-f", "sub/a.yml", "--project-directory", "../parts/db"], &[]),
];

pub(super) const FILES: &[(&str, &str)] = &[
    ("My Shop/compose.yaml", SHOP),
    ("My Shop/docker-compose.override.yml", OVERRIDE),
    ("My Shop/.env", "TAG=1\nWHO=file\nGREETING=\"hello $WHO\"\n"),
    ("My Shop/other.env", "TAG=2\nCOMPOSE_PROJECT_NAME=other\n"),
    ("My Shop/web.env", WEB_ENV),
    ("My Shop/over.env", "OWN=over\nSHARED=over\nEARLIER=$QUOTE $OWN\n"),
    ("My Shop/key", "key"),
    ("My Shop/below/deeper/.env", "TAG=3\n"),
    ("parts/compose.yml", PARTS),
    ("parts/lib/common.yml", COMMON),
    ("parts/lib/base.env", "A=file\nB=file\n"),
    ("parts/db/compose.yml", DATABASE),
    ("parts/db/.env", "VERSION=17\nWHO=db\n"),
    ("parts/db/key", "key"),
    ("parts/cache.yml", "services: {cache: {image: 'redis:$TAG', volumes: ['./cache:/data']}}"),
    ("parts/cache.over.yml", "services: {cache: {tty: true}, db: {image: later, init: true}}"),
    ("parts/cache.env", "TAG=8"),
    ("listed/.env", "COMPOSE_FILE=sub/a.yml:b.yml\nTAG=outer\n"),
    ("listed/sub/.env", "TAG=inner\nWHO=inner\n"),
    (
        "listed/sub/a.yml",
        "services: {a: {image: 'a:${TAG:-none}', user: '${WHO:-none}', volumes: ['.:/here']}}",
    ),
    (
        "listed/b.yml",
        "name: My.${WHO}\nservices: {a: {volumes: ['./b:/b']}}\n---\nservices: {a: {tty: true}}",
    ),
];

const WEB_ENV: &str = r#"OWN=web
SHARED=web
QUOTE='a\'b $c'
export ESCAPES="a\tb\"c\$d\0101\x" # comment
LINES="one
two"
WHO=own
USES=$WHO-${MISSING:-default} # comment
LONE=^a$
UNSET
"#;

const SHOP: &str = r#"
x-log: &log {driver: json-file, options: {max-size: 1m}}
services:
  web:
    image: nginx:${TAG:-0}
    build: {context: ./web, args: [A=1, WHO2]}
    container_name: front
    command: sh -c 'echo "$$HOME" $(date) $'
    entrypoint: [/start]
    environment: [OWN=own, EMPTY=, WHO, DROPPED=1, NULLED=1, "PATTERN=^a.*$", "GREETING=${GREETING:-}"]
    env_file: web.env
    labels: {project: "${COMPOSE_PROJECT_NAME}", a: b}
    ports: ["8080:80", "9000-9001:90-91", "127.0.0.1:53:53/udp", {target: 70, published: "7000", mode: host}]
    volumes: ["./html:/html/:ro,z", "data:/data:nocopy", /cache, "~/conf:/conf", {type: bind, source: ./long, target: /long}]
    secrets: [key, {source: key, target: /etc/key}]
    configs: [{source: site, target: /site}]
    networks: {back: {aliases: [www]}}
    depends_on: [db]
    extra_hosts: {node: [10.0.0.1, 10.0.0.2]}
    dns: ${DNS:-}
    healthcheck: {test: curl localhost, interval: 90s}
    logging: {options: {max-file: "2"}}
    ulimits: {nofile: {soft: 10, hard: 20}}
    devices: ["/dev/null:/dev/a:r"]
    post_start: [{command: [one]}]
    cap_add: [SYS_ADMIN]
    mem_limit: 64M
  db:
    image: postgres
    ports: ["5432:5432"]
    logging: *log
    networks: [back]
  gone: {image: busybox}
  debug: {image: busybox, profiles: [debug], links: ["db:database"]}
networks:
  back: {internal: true, ipam: {config: [{subnet: 10.5.0.0/16, gateway: 10.5.0.1}]}}
volumes:
  data: {labels: [a=b], driver: local, driver_opts: {type: none, o: bind, device: ./data}}
secrets: {key: {file: ./key}}
configs: {site: {content: "tag=${TAG:-0} $$x"}}
"#;

const OVERRIDE: &str = r#"
services:
  web:
    entrypoint: null
    environment: {NULLED: , NEW: 2}
    env_file: [over.env, {path: missing.env, required: false}]
    labels: {a: !reset null, c: d}
    ports: ["8080:80", "8081:80"]
    volumes: ["./other:/cache"]
    secrets: [{source: key, target: /etc/key, uid: "3"}]
    networks: {back: {aliases: [shop]}, default: }
    depends_on: {db: {condition: service_healthy}}
    extra_hosts: ["other=10.0.0.3"]
    healthcheck: {test: [CMD, "true"], retries: 2}
    logging: {driver: local}
    ulimits: {nofile: 30}
    devices: ["/dev/zero:/dev/a:rw"]
    post_start: [{command: [two]}]
    cap_add: !override [CHOWN]
  db:
    ports: !reset []
    logging: {driver: none}
  gone: !reset null
networks:
  back: {labels: {e: f}, ipam: {config: [{subnet: 10.5.0.0/16, ip_range: 10.5.1.0/24}]}}
volumes:
  data: {labels: {c: d}}
"#;

const PARTS: &str = r#"
include:
  - db/compose.yml
  - {path: [cache.yml, cache.over.yml], project_directory: lib, env_file: cache.env}
services:
  db: {ports: !override ["1:2"], labels: [from=main]}
  replica: {extends: db, ports: !reset []}
  web:
    extends: {file: lib/common.yml, service: web}
    volumes: ["./own:/own"]
    environment: {C: own}
  worker: {extends: {service: web}, ports: !reset [], command: work}
"#;

const COMMON: &str = r#"
services:
  base:
    build: ./image
    env_file: base.env
    volumes: ["./data:/data"]
    ports: ["80:80"]
    cap_add: [CHOWN]
  web:
    extends: base
    command: serve
    environment: [B=common, C=common]
    cap_add: [KILL]
"#;

const DATABASE: &str = r#"
name: ignored
services:
  db:
    image: postgres:${VERSION}
    build: {target: db}
    user: $WHO
    environment: [VERSION]
    ports: ["5432:5432"]
    volumes: ["./init:/init", "records:/records"]
    secrets: [key]
volumes: {records: }
secrets: {key: {file: key}}
"#;
