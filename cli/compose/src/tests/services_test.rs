//! Tests the less common keys of services: placement, updates, health checks and data.

use skep_model::{HealthTest, MountKind, ServiceMode, ServiceSpec, UpdateOrder};

use super::World;

fn read(text: &str) -> Result<Vec<ServiceSpec>, String> {
    World::default().load(&[text]).map(|loaded| loaded.spec.services)
}

const FULL: &str = r#"
services:
  web:
    image: web:1
    healthcheck: {test: ["CMD", "/check"], interval: 5s, retries: 2, start_period: 1m}
    init: true
    read_only: true
    cap_add: [net_admin]
    cap_drop: [ALL]
    sysctls: {net.core.somaxconn: "10"}
    ulimits: {nofile: {soft: 10, hard: 20}, nproc: 5}
    oom_score_adj: -5
    extra_hosts: ["db:10.0.0.1"]
    dns: 1.1.1.1
    group_add: ["7"]
    logging: {driver: local, options: {max-size: 1m}}
    post_start: [{command: [/warm, up]}]
    pre_stop: [{command: sync, user: "1"}]
    secrets: [key, {source: key, target: /etc/key, uid: "3", mode: 0400}]
    configs: [{source: site, target: /site}]
    volumes: ["data:/data:nocopy", "/cache", {type: volume, source: kept, target: /kept, volume: {subpath: a}}]
    deploy:
      replicas: 4
      placement:
        constraints: ["node.labels.disk == ssd"]
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 2
      update_config: {parallelism: 2, order: start-first, failure_action: rollback, max_failure_ratio: 0.5, monitor: 1s}
      rollback_config: {parallelism: 0}
      resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: GPU, value: 2}}]}}
  job:
    image: job:1
    deploy: {mode: replicated-job, replicas: 3}
  agent:
    image: agent:1
    deploy: {mode: global}
volumes:
  data: {driver_opts: {type: tmpfs, device: tmpfs}}
  kept: {external: true, name: precious}
secrets:
  key: {external: true, name: app_key}
configs:
  site: {external: true}
"#;

#[test]
fn all_that_a_service_can_ask_is_read() {
    let [agent, job, web] = <[ServiceSpec; 3]>::try_from(read(FULL).unwrap()).unwrap();
    assert_eq!(agent.mode, ServiceMode::Global);
    assert_eq!(job.mode, ServiceMode::ReplicatedJob { max_concurrent: 3, total_completions: 3 });
    let container = &web.task.container;
    let health = container.health.as_ref().unwrap();
    assert_eq!((&health.test, health.retries), (&HealthTest::Command(vec!["/check".into()]), 2));
    assert_eq!((container.init, container.read_only, container.oom_score_adj), (Some(true), true, -5));
    assert_eq!(
        (container.capability_add[0].as_str(), container.capability_drop[0].as_str()),
        ("CAP_NET_ADMIN", "ALL")
    );
    assert_eq!((container.ulimits[0].hard, container.ulimits[1].soft), (20, 5));
    assert_eq!(
        (container.hosts[0].as_str(), container.dns.nameservers[0].as_str()),
        ("10.0.0.1 db", "1.1.1.1")
    );
    assert_eq!(
        (container.post_start[0].command.join(" ").as_str(), container.pre_stop[0].user.as_str()),
        ("/warm up", "1")
    );
    assert_eq!(
        (container.secrets[0].name.as_str(), container.secrets[0].file.path.as_str()),
        ("app_key", "key")
    );
    assert_eq!((container.secrets[1].file.mode, container.secrets[1].file.uid.as_str()), (0o400, "3"));
    assert_eq!(container.configs[0].name, "site");
    let volume = |mount: &skep_model::Mount| match &mount.kind {
        MountKind::Volume(volume) => volume.clone(),
        other => panic!("{other:?}"),
    };
    let volumes: Vec<_> = container.mounts.iter().map(volume).collect();
    let names: Vec<&str> = volumes.iter().map(|volume| volume.name.as_str()).collect();
    assert_eq!(names, ["app_data", "", "precious"]);
    assert!(volumes[0].no_copy && volumes[0].options["type"] == "tmpfs" && volumes[2].subpath == "a");
    let placement = &web.task.placement;
    assert_eq!((placement.spread[0].as_str(), placement.max_replicas_per_node), ("node.labels.zone", 2));
    let update = web.update.unwrap();
    assert_eq!(
        (update.order, update.max_failure_ppm, update.parallelism),
        (UpdateOrder::StartFirst, 500_000, 2)
    );
    assert_eq!((web.rollback.unwrap().parallelism, web.task.resources.reservations.generic[0].count), (0, 2));
    assert_eq!(web.task.log_driver.unwrap().name, "local");
    for spec in [&agent, &job] {
        skep_model::validate_service(spec).unwrap();
    }
}

/// Elsewhere, names that start with `x-` are for other programs.
#[test]
fn names_that_users_choose_may_start_with_x() {
    let text = "
services:
  x-ui:
    image: a
    labels: {x-foo: b}
    environment: {x-bar: c}
    volumes: [\"x-data:/d\"]
    networks: [x-net]
volumes: {x-data: {}}
networks: {x-net: {}}
x-common: {image: b}
";
    let spec = World::default().load(&[text]).unwrap().spec;
    let service = &spec.services[0];
    assert_eq!((service.name.as_str(), spec.networks[0].name.as_str()), ("app_x-ui", "app_x-net"));
    let container = &service.task.container;
    assert_eq!((container.labels["x-foo"].as_str(), container.environment[0].as_str()), ("b", "x-bar=c"));
    let MountKind::Volume(volume) = &container.mounts[0].kind else { panic!("{container:?}") };
    assert_eq!(volume.name, "app_x-data");
}

#[test]
fn a_variable_without_a_value_takes_the_callers_or_removes_the_images() {
    let world = World { variables: [("FOO", "shell")].into(), ..World::default() };
    let environment = |list: &str| {
        let text = format!("services: {{web: {{image: a, environment: {list}}}}}");
        world.load(&[&text]).unwrap().spec.services.remove(0).task.container.environment
    };
    assert_eq!(environment("[A, FOO, B=]"), ["A", "B=", "FOO=shell"]);
    assert_eq!(environment("[FOO=]"), ["FOO=shell"], "as Docker's client reads it");
    assert_eq!(environment("{FOO: own, A: null, B: ''}"), ["A", "B=", "FOO=own"]);
}

#[test]
fn texts_from_other_systems_are_distinguished() {
    let refused =
        |service: &str| World::default().load(&[&format!("services:\n  web:\n{service}")]).unwrap_err();
    for path in ["C:\\data:/data", "c:/data:/data:ro"] {
        let refused = refused(&format!("    image: a\n    volumes: ['{path}']"));
        assert!(refused.contains("starts with a Windows path"), "{refused}");
    }
    let refused = refused("    image:\u{a0}nginx");
    assert!(refused.contains("it has a no-break space, so write a normal one"), "{refused}");
}

#[test]
fn numbers_mean_what_they_mean_to_dockers_client() {
    let text = "
services:
  web:
    image: a
    ports: [60:60, 0100]
    secrets: [{source: key, mode: 256}, {source: key, target: b, mode: 0440}, {source: key, target: c, mode: \"0o400\"}]
    volumes: [{type: tmpfs, target: /x, tmpfs: {size: 0x1000, mode: 448}}]
    environment: {UMASK: 0022}
    deploy: {replicas: 010, resources: {limits: {pids: 1_0}}}
secrets: {key: {external: true}}
";
    let spec = read(text).unwrap();
    let (service, container) = (&spec[0], &spec[0].task.container);
    let ports: Vec<_> = service.endpoint.ports.iter().map(|port| (port.published, port.target)).collect();
    assert_eq!(ports, [(60, 60), (0, 64)]);
    let modes: Vec<u32> = container.secrets.iter().map(|secret| secret.file.mode).collect();
    assert_eq!(modes, [0o400, 0o440, 0o400]);
    assert_eq!(
        container.mounts[0].kind,
        MountKind::Tmpfs { size_bytes: Some(4096), mode: Some(0o700), options: Vec::new() }
    );
    assert_eq!(service.mode, ServiceMode::Replicated { replicas: 8 });
    assert_eq!(service.task.resources.limits.pids, 10);
    assert_eq!(container.environment, ["UMASK=0022"], "a text stays as it was written");
}

#[test]
fn what_cannot_be_is_reported_where_it_stands() {
    let service = |body: &str| read(&format!("services: {{web: {{image: a, {body}}}}}")).unwrap_err();
    for (body, reported) in [
        ("secrets: [none]", "'none' is not declared"),
        ("volumes: [\"none:/x\"]", "volume 'none' is not declared"),
        ("healthcheck: {test: [RUN, x]}", "starts with CMD"),
        ("healthcheck: {test: x, disable: true}", "remove one of them"),
        ("ulimits: {nofile: many}", "'many' is not a whole number"),
        ("extra_hosts: [db]", "'db' is not NAME:ADDRESS"),
        ("deploy: {mode: global, replicas: 2}", "is only for services that are not global"),
        ("deploy: {mode: odd}", "'odd' is not a mode"),
        ("deploy: {placement: {constraints: [\"node.id\"]}}", "expected one operator"),
        ("deploy: {update_config: {max_failure_ratio: 2}}", "not a ratio"),
        ("volumes: [{type: bind, source: /a, target: /b, volume: {nocopy: true}}]", "for type volume only"),
    ] {
        let error = service(body);
        assert!(error.contains(reported), "{body}: {error}");
    }
    let file = read("services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {file: ./s}}").unwrap_err();
    assert!(file.starts_with("compose.yml:2:21: secrets.s.file: cannot read /srv/app/s: "), "{file}");
    let nowhere = read("services: {web: {image: a}}\nconfigs: {c: {}}").unwrap_err();
    assert!(nowhere.contains("external: true"), "{nowhere}");
}

#[test]
fn values_in_curly_quotes_are_reported() {
    let text = "services:\n  web:\n    image: a\n    command: [“sh”, '“b”']\n    env_file: [.env]\n";
    let world = World { files: [("/srv/app/.env", "A=“1”\n")].into(), ..World::default() };
    let warnings = world.load(&[text]).unwrap().warnings;
    let reported: Vec<String> = warnings.iter().map(ToString::to_string).collect();
    assert!(
        reported[0].starts_with("compose.yml:4:15: services.web.command[0]: the curly quotes"),
        "{reported:?}"
    );
    assert!(reported[1].contains("/srv/app/.env, line 1: the curly quotes"), "{reported:?}");
    assert_eq!(reported.len(), 2);
}
