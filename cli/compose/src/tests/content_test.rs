//! Tests secrets and configs that are created with a stack, and files of variables.

use super::World;

fn world() -> World {
    World {
        variables: [("TOKEN", "t0k3n"), ("HOME", "/home/me")].into(),
        files: [
            ("/srv/app/key.txt", "secret"),
            ("/home/me/site", "a\n"),
            ("/srv/app/empty", ""),
            ("/srv/app/web.env", "A=1\nB='two'\n"),
        ]
        .into(),
    }
}

#[test]
fn contents_come_from_files_variables_and_the_file_itself() {
    let text = "
services: {web: {image: a, secrets: [key, token], configs: [site, {source: own, target: /own}]}}
secrets:
  key: {file: key.txt, labels: {a: b}}
  token: {environment: TOKEN, name: shared_token}
  unused: {external: true}
configs:
  site: {file: ~/site, template_driver: golang}
  own: {content: \"port = 80\"}
";
    let spec = world().load(&[text]).unwrap().spec;
    let shown = |all: &[skep_model::StackContent]| {
        let one = |held: &skep_model::StackContent| {
            (held.spec.name.clone(), String::from_utf8(held.content.0.clone()).unwrap(), held.spec.templated)
        };
        all.iter().map(one).collect::<Vec<_>>()
    };
    let held = |name: &str, text: &str, templated| (name.to_owned(), text.to_owned(), templated);
    assert_eq!(
        shown(&spec.secrets),
        [held("app_key", "secret", false), held("shared_token", "t0k3n", false)]
    );
    assert_eq!(shown(&spec.configs), [held("app_own", "port = 80", false), held("app_site", "a\n", true)]);
    assert_eq!(spec.secrets[0].spec.labels[skep_model::STACK_LABEL], "app");
    let container = &spec.services[0].task.container;
    assert_eq!((container.secrets[1].name.as_str(), container.secrets[1].version), ("shared_token", 0));
}

#[test]
fn a_name_from_a_variable_that_is_not_set_is_none() {
    let of = |more: [&str; 2]| {
        let one = |more: &str| format!("{{x: {{name: \"${{UNSET}}\"{more}}}}}");
        let service = "{image: a, volumes: [\"x:/x\"], secrets: [x], configs: [x], networks: [x]}";
        let sections =
            [("volumes", more[0]), ("secrets", more[1]), ("configs", more[1]), ("networks", more[0])];
        let sections = sections.map(|(key, more)| format!("{key}: {}\n", one(more)));
        let loaded =
            world().load(&[&format!("services: {{web: {service}}}\n{}", sections.concat())]).unwrap();
        let unset = loaded.warnings.iter().filter(|warning| warning.message.contains("UNSET is not set"));
        assert_eq!((unset.count(), loaded.warnings.len()), (4, 8), "{:?}", loaded.warnings);
        let task = &loaded.spec.services[0].task;
        let skep_model::MountKind::Volume(volume) = &task.container.mounts[0].kind else {
            panic!("{task:?}")
        };
        let skep_model::NetworkTarget::Name(network) = &task.networks[0].target else { panic!("{task:?}") };
        let container = &task.container;
        [
            volume.name.clone(),
            container.secrets[0].name.clone(),
            container.configs[0].name.clone(),
            network.clone(),
        ]
    };
    assert_eq!(of([", external: true"; 2]), ["x"; 4]);
    assert_eq!(of(["", ", file: key.txt"]), ["app_x"; 4]);
    let short = world().load(&["services: {web: {image: a, volumes: [\"$UNSET:/x\"]}}"]).unwrap_err();
    assert!(short.contains("is a variable not set?"), "{short}");
}

#[test]
fn what_is_wrong_with_a_content_is_reported_where_it_stands() {
    let large = "x".repeat(skep_model::limits::CONFIG_BYTES_MAX + 1);
    for (section, content, reported) in [
        ("secrets", "{file: none.txt}", "2:21: secrets.c.file: cannot read /srv/app/none.txt: "),
        ("secrets", "{file: empty}", "secrets.c.file: is empty: a secret has at least one byte"),
        ("secrets", "{environment: NONE}", "secrets.c.environment: the variable NONE is not set"),
        ("secrets", "{content: x}", "secrets.c.content: is not supported: a secret must not be written"),
        ("configs", "{file: key.txt, content: x}", "configs.c.content: conflicts with 'file'"),
        ("configs", &format!("{{content: {large}}}"), "configs.c.content: has more than 1023999 bytes"),
        ("configs", "{file: key.txt, template_driver: x}", "'x' is not a template driver: use golang"),
        ("configs", "{file: key.txt, name: -x}", "configs.c: '-x' is not a name"),
    ] {
        let text = format!("services: {{web: {{image: a}}}}\n{section}: {{c: {content}}}");
        let error = world().load(&[&text]).unwrap_err();
        assert!(error.contains(reported), "{section}: {error}");
    }
}

#[test]
fn variables_come_from_files_below_those_of_the_service() {
    let files = "env_file: [web.env, {path: none.env, required: false}]";
    let text = format!("services: {{web: {{image: a, environment: {{A: 2, TOKEN: }}, {files}}}}}");
    let spec = world().load(&[&text]).unwrap().spec;
    assert_eq!(spec.services[0].task.container.environment, ["A=2", "B=two", "TOKEN=t0k3n"]);
    let missing = world().load(&["services: {web: {image: a, env_file: none.env}}"]).unwrap_err();
    assert!(missing.contains("services.web.env_file[0]: cannot read /srv/app/none.env"), "{missing}");
}
