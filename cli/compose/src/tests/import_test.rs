//! Tests that files written from a swarm deploy to what was there.

use serde_json::{Value, json};
use skep_model::StackSpec;

use super::World;
use crate::{StackFile, SwarmObjects, TraefikOptions, stack_files};

/// A stack that uses most of what a service can have.
const STACK: &str = r#"
services:
  web:
    image: web:1.30@sha256:0123456789012345678901234567890123456789012345678901234567890123
    pull_policy: always
    entrypoint: [/entry, "a b"]
    command: [serve, "$$HOME", "it's"]
    environment: {A: "1", B: "x: y", C: "$$d", NO: "yes"}
    user: "1000:10"
    group_add: ["20"]
    working_dir: /srv
    hostname: "{{.Node.Hostname}}"
    labels: {own: "1"}
    tty: true
    stdin_open: true
    init: false
    stop_signal: SIGQUIT
    stop_grace_period: 1m30s
    healthcheck: {test: "curl localhost", interval: 1s500ms, retries: 4}
    post_start: [{command: [warm, up], user: "7", working_dir: /w, environment: [A=b]}]
    pre_stop: [{command: [drain]}]
    ports: ["8080:80", "53:53/udp", "90", {target: 1, published: 2, mode: host}, "127.0.0.1:9:9"]
    volumes:
      - /etc/hosts:/h:ro
      - data:/data
      - /cache
      - shared:/shared:ro
      - {type: volume, source: data, target: /sub, volume: {nocopy: true, subpath: in}}
      - {type: bind, source: "/with:colon", target: /c, bind: {propagation: rslave, recursive: disabled}}
      - {type: tmpfs, target: /t, tmpfs: {mode: 0755, size: 64M}}
    secrets: [key, {source: key, target: other, uid: "5", gid: "6", mode: 0400}]
    configs: [{source: site, target: /site, mode: 0440}]
    networks: {back: {aliases: [also]}, default: }
    depends_on: {db: {condition: service_healthy}}
    extra_hosts: ["node:host-gateway", "six:::1"]
    dns: [1.1.1.1]
    dns_search: [example.com]
    dns_opt: [ndots:1]
    sysctls: {net.ipv4.ip_forward: "1"}
    ulimits: {nofile: {soft: 10, hard: 20}}
    shm_size: 1g
    oom_score_adj: -5
    cpu_shares: 512
    cpuset: "0"
    mem_swappiness: 0
    oom_kill_disable: true
    cgroup: host
    device_cgroup_rules: ["c 42:* rmw"]
    read_only: true
    privileged: true
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true", "seccomp=unconfined"]
    devices: ["/dev/fuse:/dev/f:r"]
    pid: host
    ipc: host
    uts: host
    logging: {driver: json-file, options: {max-size: 1m}}
    deploy:
      replicas: 0
      endpoint_mode: vip
      labels: {a: b}
      placement: {constraints: [node.role == worker], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2}
      resources:
        limits: {cpus: "1.25", memory: 64M, pids: 100}
        reservations: {cpus: "1", memory: 5000000, generic_resources: [{discrete_resource_spec: {kind: GPU, value: 2}}]}
      restart_policy: {condition: on-failure, delay: 0s, max_attempts: 3, window: 250ms}
      update_config: {parallelism: 0, delay: 1s, monitor: 2s, failure_action: rollback, max_failure_ratio: 0.3, order: start-first}
      rollback_config: {parallelism: 3}
  db: {image: db}
  every: {image: db, network_mode: host, deploy: {mode: global}}
  once: {image: db, deploy: {mode: replicated-job, replicas: 3}}
  names: {image: db, deploy: {endpoint_mode: dnsrr}}
networks:
  back: {attachable: true, internal: true, driver_opts: {encrypted: ""}, labels: {x: "y"}, ipam: {config: [{subnet: 192.168.7.0/24}]}}
volumes:
  data: {driver_opts: {type: tmpfs, device: tmpfs}, labels: {keep: "1"}}
  shared: {external: true}
secrets: {key: {external: true, name: app_key}}
configs: {site: {file: ./site, labels: {l: "1"}, template_driver: golang}}
"#;

/// A swarm with one stack, in the format of the API.
fn swarm(spec: &StackSpec) -> SwarmObjects {
    let services = spec.services.iter().map(|service| json!({"Spec": skep_rest::ServiceSpec::from(service)}));
    let network = |spec: &skep_model::NetworkSpec| {
        json!(skep_rest::Network::from(&skep_model::Network {
            id: skep_model::NetworkId::new(1),
            meta: skep_model::Meta::default(),
            spec: spec.clone(),
            subnet: None,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        }))
    };
    let configs = spec.configs.iter().map(|own| json!({"Spec": skep_rest::ContentSpec::from(&own.spec)}));
    SwarmObjects {
        traefik: TraefikOptions::default(),
        release_policies: Default::default(),
        cluster: Value::Null,
        services: services.collect(),
        networks: spec.networks.iter().map(network).collect(),
        configs: configs.collect(),
    }
}

fn only(mut files: Vec<StackFile>) -> StackFile {
    assert_eq!(files.len(), 1, "{files:?}");
    files.remove(0)
}

#[test]
fn a_written_stack_deploys_to_the_same() {
    let world = World {
        files: [("/srv/app/site", "hello"), ("/srv/app/configs/app_site", "hello")].into(),
        ..World::default()
    };
    let wanted = world.load(&[STACK]).unwrap().spec;
    let file = only(stack_files(&swarm(&wanted)));
    assert_eq!(file.lost, Vec::<String>::new());
    assert_eq!(file.before, ["skep secret create app_key FILE"]);
    assert_eq!(file.configs, ["app_site".to_owned()].into());
    let found = world.load(&[&file.text]).unwrap_or_else(|problems| panic!("{problems}\n{}", file.text)).spec;
    assert_eq!(found.services, wanted.services, "{}", file.text);
    assert_eq!(found, wanted, "{}", file.text);
}

#[test]
fn short_files_stay_short() {
    let text = "name: app\nservices:\n  web:\n    image: nginx\n    ports:\n      - \"8080:80\"\n";
    let spec = World::default().load(&[text]).unwrap().spec;
    let written = only(stack_files(&swarm(&spec))).text;
    assert_eq!(written, format!("# Deploy this stack with: skep stack deploy -c app.yml app\n{text}"));
}

#[test]
fn what_skep_refuses_is_left_out() {
    let ports = json!([{"TargetPort": 80, "PublishedPort": 8080}, {"TargetPort": 9, "Protocol": "sctp"}]);
    let spec = json!({
        "Name": "app_web",
        "Labels": {"com.docker.stack.namespace": "app"},
        "TaskTemplate": {"ContainerSpec": {"Image": "a"}, "Networks": [{"Target": "h"}], "LogDriver": {"Name": "awslogs"}},
        "EndpointSpec": {"Ports": ports}
    });
    let mut swarm = SwarmObjects { services: vec![json!({"Spec": spec})], ..SwarmObjects::default() };
    assert_eq!(swarm.missing_networks(), ["h".to_owned()].into());
    swarm.networks.push(json!({"Id": "h", "Name": "host"}));
    let file = only(stack_files(&swarm));
    assert!(file.text.contains("network_mode: host"), "{}", file.text);
    let spec = World::default().load(&[&file.text]).unwrap().spec;
    assert!(
        spec.services[0].task.log_driver.is_none() && file.lost.iter().any(|lost| lost.contains("awslogs"))
    );
    assert!(file.lost.iter().any(|lost| lost.contains("sctp")), "{:?}", file.lost);
}

#[test]
fn what_belongs_to_no_stack_is_named() {
    let swarm = SwarmObjects {
        traefik: TraefikOptions::default(),
        release_policies: Default::default(),
        cluster: json!({"DefaultAddrPool": ["10.0.0.0/8"], "SubnetSize": 24}),
        services: vec![json!({"Spec": {
            "Name": "lone",
            "Labels": {"com.docker.stack.namespace": "../x"},
            "TaskTemplate": {
                "ContainerSpec": {
                    "Image": "a",
                    "Configs": [{"ConfigName": "c", "ConfigID": "1", "File": {"Name": "/c", "Mode": 292}}],
                    "Privileges": {"CredentialSpec": {"File": "x\ny: z"}, "SELinuxContext": null},
                    "Isolation": "default"
                },
                "Networks": [{"Target": "n1", "Aliases": ["lone"]}],
                "LogDriver": {"Name": "fluentd"}
            }
        }})],
        networks: vec![
            json!({"Id": "n1", "Name": "shared", "Attachable": true, "Options": {"encrypted": ""},
            "IPAM": {"Config": [{"Subnet": "10.0.3.0/24", "Gateway": "10.0.3.1"}]}}),
        ],
        configs: vec![json!({"Spec": {"Name": "c", "Data": "aGk="}})],
    };
    let file = only(stack_files(&swarm));
    assert_eq!(file.stack, "rest");
    let before = ["skep config create c configs/c", "skep network create --attachable -o encrypted shared"];
    assert_eq!(file.before, before);
    let field = "service lone: TaskTemplate.ContainerSpec.Privileges.CredentialSpec.File = \"x\\ny: z\"";
    assert_eq!(file.lost[0], field);
    assert!(file.lost[1].contains("fluentd"), "{:?}", file.lost);
    assert!(!file.text.contains("driver: fluentd"), "{}", file.text);
    assert!(World::default().load(&[&file.text]).is_ok(), "{}", file.text);
    assert!(file.text.contains("networks:\n  shared:\n    external: true\n"), "{}", file.text);
}

#[test]
fn a_stack_keeps_its_own_settings() {
    let spec = json!({
        "Name": "shop_web", "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {"ContainerSpec": {"Image": "web"}},
    });
    let release_policies =
        [("shop".into(), json!({"OnFailure": "rollback", "Timeout": 2_000_000_000}))].into();
    let swarm =
        SwarmObjects { services: vec![json!({"Spec": spec})], release_policies, ..SwarmObjects::default() };
    let file = stack_files(&swarm).remove(0);
    assert!(file.text.contains("on_failure: rollback") && file.text.contains("2000ms"), "{file:?}");
    assert!(file.lost.is_empty(), "{file:?}");
}
