//! Tests where `skep up` and `skep stack deploy` read the same files differently, and services that profiles leave out.

use super::{World, service, sources, warnings};
use crate::{config, outline};

fn web(keys: &str) -> String {
    format!("services: {{web: {{image: a, {keys}}}}}\n")
}

#[test]
fn variables_are_merged_as_each_tool_does() {
    let world = World {
        variables: [("EMPTY", "caller"), ("WHO", "caller")].into(),
        files: [("/srv/app/a.env", "A=a\nB=a\nC=a\nUNSET"), ("/srv/app/b.env", "A=b\nB=b\nWHO=b\nD=$WHO")]
            .into(),
    };
    let base = web("environment: {A: own, EMPTY: '', N: own}, env_file: a.env");
    let files = [base.as_str(), &web("environment: [N], env_file: [b.env]")];
    let of = |loaded: Result<_, _>| service(&loaded.unwrap(), "web").task.container.environment.join(" ");
    assert_eq!(of(world.load(&files)), "A=b B=b C=a D=b EMPTY=caller N=own UNSET WHO=b");
    assert_eq!(of(world.up(&files)), "A=own B=b C=a D=caller EMPTY= N WHO=b");
    let again = [&web("env_file: a.env"), &web("env_file: [b.env, a.env]")];
    assert!(of(world.load(&again.map(String::as_str))).starts_with("A=a B=a"));
}

#[test]
fn other_names_of_a_service_become_aliases() {
    let text = "services:
  db: {image: a, container_name: my.db, networks: [back]}
  web: {image: a, container_name: web, links: ['db:database', db, 'no:x']}
networks: {back: }";
    let up = World::default().up(&[text]).unwrap();
    assert_eq!(service(&up, "db").task.networks[0].aliases, ["db", "my.db", "database"]);
    assert_eq!(service(&up, "web").task.networks[0].aliases, ["web"]);
    assert!(
        up.warnings.len() == 1 && warnings(&up).contains("links[2]: has no effect: there is no service 'no'")
    );
    let deployed = World::default().load(&[text]).unwrap();
    assert_eq!((service(&deployed, "db").task.networks[0].aliases.len(), deployed.warnings.len()), (1, 3));
}

#[test]
fn an_empty_entrypoint_removes_that_of_the_image() {
    let text = web("entrypoint: '', command: sleep 1");
    let of = |loaded: Result<_, _>| service(&loaded.unwrap(), "web").task.container.entrypoint.join(" ");
    assert_eq!(
        (of(World::default().up(&[&text])), of(World::default().load(&[&text]))),
        ("sleep 1".into(), "".into())
    );
}

#[test]
fn what_compose_does_and_skep_does_not_is_named() {
    let world = World::default();
    for (keys, words) in [
        ("entrypoint: []", "entrypoint: has no effect without 'command'"),
        ("volumes: ['/a:/b', '/c:/b/']", "volumes: has no effect: the item in line 1 replaces it"),
    ] {
        let reported = warnings(&world.up(&[&web(keys)]).unwrap());
        assert!(reported.contains(words) && reported.lines().count() == 1, "{keys}: {reported}");
    }
    let shared = web("network_mode: 'container:vpn'");
    assert!(world.up(&[&shared]).unwrap_err().contains("'container:vpn' is not supported"));
    assert!(warnings(&world.load(&[&shared]).unwrap()).contains("'container:vpn' has no effect"));
}

#[test]
fn a_service_shares_the_network_of_another() {
    let world = World::default();
    let file =
        |app: &str, vpn: &str| format!("services:\n  app: {{image: a, {app}}}\n  vpn: {{image: v, {vpn}}}");
    let loaded = world.up(&[&file("network_mode: 'service:vpn', ports: [80], dns: 1.1.1.1", "")]).unwrap();
    let [app, vpn] = &loaded.spec.services[..] else { panic!("two services") };
    assert_eq!((&app.task.network_of, &app.depends_on[0].service), (&vpn.name, &vpn.name));
    assert!(app.task.networks.is_empty() && app.endpoint.ports.is_empty());
    let reported = warnings(&loaded);
    assert!(reported.contains("publish the ports on") && reported.contains("set it on 'vpn'"), "{reported}");
    for (app, vpn, error) in [
        ("network_mode: 'service:vnp'", "", "no service 'vnp' in the stack"),
        ("network_mode: 'service:app'", "", "cannot share its own network"),
        ("network_mode: 'service:vpn'", "network_mode: 'service:app'", "wait for each other"),
    ] {
        let reported = world.up(&[&file(app, vpn)]).unwrap_err();
        assert!(reported.contains(error), "{reported}");
    }
}

#[test]
fn only_some_bind_mounts_ask_for_their_directory() {
    let text = web("volumes: ['./short:/a', '/{{.Node.ID}}:/b', {type: bind, source: /long, target: /c},
        {type: bind, source: /asked, target: /d, bind: {create_host_path: true}},
        {type: bind, source: /not, target: /e, bind: {create_host_path: 'no'}}]");
    let paths = World::default().as_compose(|caller| outline(&sources(&[&text]), caller)).host_paths;
    let paths: Vec<_> = paths.iter().map(|wanted| wanted.path.to_str().unwrap()).collect();
    assert_eq!(paths, ["/srv/app/short", "/asked"]);
    let reported = warnings(&World::default().load(&[&text]).unwrap());
    assert!(
        reported.contains("volumes[3]: create_host_path has no effect") && reported.lines().count() == 1,
        "{reported}"
    );
}

#[test]
fn nothing_is_read_for_a_service_that_is_left_out() {
    let text = "services:
  web: {image: a, secrets: [both], depends_on: [debug]}
  debug: {image: a, profiles: [debug], env_file: no.env, secrets: [both, own], configs: [own]}
secrets: {both: {file: key}, own: {file: missing}}
configs: {own: {file: missing}}";
    let mut world = World { files: [("/srv/app/key", "k")].into(), ..World::default() };
    for loaded in [world.load(&[text]).unwrap(), world.up(&[text]).unwrap()] {
        assert_eq!(
            (loaded.spec.services.len(), loaded.spec.secrets.len(), loaded.spec.configs.len()),
            (1, 1, 0)
        );
        assert!(warnings(&loaded).contains("web.depends_on.debug: is left out by its profile"));
    }
    let printed = world.as_compose(|caller| config(&sources(&[text]), caller, false)).unwrap().spec;
    assert!(
        printed.starts_with("name: app\n")
            && printed.contains("name: app_both")
            && !printed.contains("missing")
    );
    world.variables.insert("COMPOSE_PROFILES", "debug");
    assert_eq!(world.up(&[text]).unwrap_err().matches("cannot read").count(), 3);
}

#[test]
fn a_hash_in_a_command_is_text_for_compose_and_a_comment_for_swarm() {
    let file = web("command: 'paint --color #fff wall'");
    let of = |loaded: Result<_, _>| service(&loaded.unwrap(), "web").task.container.command.join(" ");
    assert_eq!(of(World::default().up(&[&file])), "paint --color #fff wall");
    assert_eq!(of(World::default().load(&[&file])), "paint --color");
}

#[test]
fn braces_are_text_for_compose_unless_they_are_a_template() {
    let file = web(
        "environment: {FILE: 'b-{{ .Extension }}', SALT: 'x{{hunter2', SLOT: '{{.Task.Slot}}', TYPO: '{{.Task.Slto}}'}",
    );
    let loaded = World::default().up(&[&file]).unwrap();
    let fill = |entry: &String| skep_model::template::expand(entry, &|_| Some("1".into())).unwrap();
    assert_eq!(
        Vec::from_iter(service(&loaded, "web").task.container.environment.iter().map(fill)),
        ["FILE=b-{{ .Extension }}", "SALT=x{{hunter2", "SLOT=1", "TYPO={{.Task.Slto}}"]
    );
    assert!(loaded.warnings.len() == 1 && warnings(&loaded).contains("TYPO"));
    let refused = World::default().load(&[&web("environment: {SALT: 'x{{hunter2'}")]).unwrap_err();
    assert!(refused.contains("SALT") && !refused.contains("hunter2"), "{refused}");
}

#[test]
fn only_a_single_replica_under_compose_gets_its_static_address() {
    let (world, file) = (World::default(), |more| {
        web(&format!("networks: {{default: {{ipv4_address: 172.20.0.9}}}}, {more}"))
    });
    let counts =
        |loaded: crate::Loaded| (service(&loaded, "web").static_addresses().count(), loaded.warnings.len());
    assert_eq!(counts(world.up(&[&file("")]).unwrap()), (1, 0));
    assert_eq!(counts(world.up(&[&file("scale: 2")]).unwrap()), (0, 1));
    assert_eq!(counts(world.load(&[&file("")]).unwrap()), (0, 1));
    assert_eq!(counts(world.up(&[&file("x-skep: {http: a.localhost}")]).unwrap()), (1, 0));
}

#[test]
fn an_ipv6_subnet_has_no_effect_while_ipv6_is_off() {
    let file = "services: {wazuh.manager: {image: a}}
networks: {default: {enable_ipv6: false, ipam: {config: [{subnet: 'fd00:1::/64'}]}}}";
    let loaded = World::default().up(&[file]).unwrap();
    assert_eq!((loaded.spec.networks[0].subnet6, loaded.warnings.len()), (None, 1));
}

#[test]
fn common_spellings_of_compose_projects_need_no_warning() {
    let file = r#"services:
  web:
    image: a
    expose: [
      "80"
    ]
    command: [
      "serve",
    ]
    networks: [meet.example]
networks: {meet.example: {driver: bridge}}"#;
    let loaded = World::default().up(&[file]).unwrap();
    assert_eq!((warnings(&loaded).as_str(), loaded.spec.networks[0].name.as_str()), ("", "app_meet.example"));
    assert_eq!(service(&loaded, "web").task.container.command, ["serve"]);
}

#[test]
fn under_up_a_service_starts_first_if_it_has_clients_and_competes_for_nothing() {
    let nfs = "{driver_opts: {type: nfs, o: addr=files, device: ':/data'}}";
    for (keys, client, starts_first) in [
        ("ports: ['80:80']", "", true),
        ("", "depends_on: [web]", true),
        ("ports: ['80:80'], volumes: ['data:/data:ro'], tmpfs: /tmp", "", true),
        ("ports: ['80:80'], volumes: ['data:/cache'], x-skep: {disposable: [/cache]}", "", true),
        ("ports: ['80:80'], deploy: {update_config: {parallelism: 2}}", "", true),
        // A scheduler that nobody calls.
        ("", "", false),
        ("ports: ['80:80'], deploy: {update_config: {order: stop-first}}", "", false),
        ("ports: ['80:80'], volumes: ['data:/data']", "", false),
        ("ports: ['80:80'], volumes: ['files:/sqlite']", "", false),
        ("ports: [{target: 80, published: 80, mode: host}]", "", false),
        ("ports: ['80:80'], mac_address: '02:42:ac:11:00:02'", "", false),
        ("ports: ['80:80'], devices: [/dev/ttyUSB0]", "", false),
        ("network_mode: host", "depends_on: [web]", false),
        ("ports: ['80:80']", "network_mode: 'service:web'", false),
        ("", "depends_on: {web: {condition: service_completed_successfully}}", false),
    ] {
        let text = format!(
            "services: {{web: {{image: a, {keys}}}, client: {{image: a, {client}}}}}\nvolumes: {{data: {{}}, files: {nfs}}}"
        );
        let order = |loaded: Result<_, _>| service(&loaded.unwrap(), "web").update.unwrap_or_default().order;
        let is_start_first = order(World::default().up(&[&text])) == skep_model::UpdateOrder::StartFirst;
        assert_eq!(is_start_first, starts_first, "{keys} {client}");
        assert_eq!(order(World::default().load(&[&text])), skep_model::UpdateOrder::StopFirst);
    }
}
