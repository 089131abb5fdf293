//! Tests what `skep up` does for Compose projects on real hosts: names, directories and shared volumes.

#[cfg(test)]
mod tests {
    use std::path::Path;

    use skep_harness::{Cluster, Host, until};

    const SLEEPS: &str = "image: busybox, command: [sleep, '1000'], stop_grace_period: 1s";

    fn write(directory: &Path, name: &str, text: &str) -> String {
        std::fs::create_dir_all(directory).unwrap();
        std::fs::write(directory.join(name), text).unwrap();
        directory.display().to_string()
    }

    fn host() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        host
    }

    #[test]
    fn a_deployed_stack_is_not_given_another_name_or_empty_volumes() {
        let host = host();
        let shop = host.path("shop");
        let db = format!("{SLEEPS}, volumes: ['data:/data'], deploy: {{restart_policy: {{condition: any}}}}");
        let project =
            write(&shop, "compose.yml", &format!("services: {{db: {{{db}}}}}\nvolumes: {{data: }}"));
        host.skep(&["up", &project]).ok();

        write(&shop, ".env", "COMPOSE_PROJECT_NAME=live");
        let refused = host.skep(&["up", &project]).failed();
        assert!(refused.contains("deployed as shop") && refused.contains("--name shop"), "{refused}");
        assert!(host.skep(&["down", &project]).failed().contains("skep down shop"));
        assert!(host.skep(&["up", "--name", "shop", &project]).ok().contains("Service shop_db is unchanged"));
        assert!(
            host.skep(&["stack", "deploy", "-c", &project, "shop"]).ok().contains("shop_db is unchanged")
        );

        write(&shop, "compose.override.yml", "volumes: {data: {name: other}}");
        let refused = host.skep(&["up", "--name", "shop", &project]).failed();
        assert!(
            refused.contains("in volume shop_data") && refused.contains("lost-data:shop_db"),
            "{refused}"
        );
        std::fs::remove_file(shop.join("compose.override.yml")).unwrap();

        // The volume alone is reason enough.
        host.skep(&["down", "shop"]).ok();
        assert!(host.skep(&["up", &project]).failed().contains("deployed as shop"));
        host.skep(&["up", "--name", "live", &project]).ok();
        assert!(host.skep(&["up", &project]).ok().contains("Service live_db is unchanged"));
        assert!(host.skep(&["down", &project]).ok().contains("Stack live is gone"));
    }

    #[test]
    fn up_creates_directories_and_obeys_the_variables() {
        let host = host();
        let app = host.path("app");
        let built =
            "build: {dockerfile_inline: \"FROM busybox\\nVOLUME /cache /data\"}, command: [sleep, '1000']";
        // Such a service does not keep its anonymous volumes.
        let cache = "deploy: {labels: {skep.keep-data: 'false'}}";
        let web = format!("web: {{{built}, {cache}, stop_grace_period: 1s, volumes: ['./data/web:/data']}}");
        let debug = format!("debug: {{{SLEEPS}, profiles: [debug]}}");
        let project = write(&app, "compose.yml", &format!("services: {{{web}, {debug}}}"));
        write(&app, ".env", "COMPOSE_REMOVE_ORPHANS=true\nCOMPOSE_MENU=false");
        let first = host.skep(&["up", "--profile", "debug", &project]);
        assert!(first.err.contains("the variable COMPOSE_MENU has no effect"), "{first:?}");
        assert!(
            first.err.contains("volume at /cache") && !first.err.contains("volume at /data"),
            "{first:?}"
        );
        assert!(first.ok().contains("Creating directory") && app.join("data/web").is_dir());

        let without = host.skep(&["up", "--no-build", &project]);
        assert!(!without.ok().contains("Removing service"));
        write(&app, "compose.yml", &format!("services: {{{web}}}"));
        assert!(host.skep(&["up", "--no-build", &project]).ok().contains("Removing service app_debug"));

        write(
            &app,
            "stack.yml",
            &format!("services: {{web: {{{SLEEPS}, volumes: ['./missing:/data'], restart: 'no'}}}}"),
        );
        let failed = host.skep(&["stack", "deploy", "-c", &format!("{project}/stack.yml"), "other"]).failed();
        assert!(failed.contains("create the path on the node") && !app.join("missing").exists(), "{failed}");
    }

    #[test]
    fn a_new_image_does_not_start_without_the_data_of_its_former_volume() {
        let host = host();
        let up = |path: &str| {
            let build = format!("build: {{dockerfile_inline: \"FROM busybox\\nVOLUME {path}\"}}");
            let rest =
                format!("command: [sh, -c, 'date > {path}/rows; exec sleep 1000'], stop_grace_period: 1s");
            let quick = "deploy: {update_config: {monitor: 1ms}}";
            let file = format!("services: {{db: {{{build}, {rest}, {quick}}}}}");
            host.skep(&["up", &write(&host.path("app"), "compose.yml", &file)]).err
        };
        assert!(!up("/old").contains("anonymous"));
        skep_harness::until("it is data", || {
            host.skep(&["volume", "ls", "--swarm"]).ok().contains("/old").then_some(())
        });
        let said = up("/new");
        assert!(said.contains("it has data in an anonymous volume at /old"), "{said}");
        host.skep(&["service", "exec", "app_db", "cat", "/old/rows"]).ok();
    }

    #[test]
    fn shared_volumes_and_directories_are_on_one_node() {
        let cluster = Cluster::new(1, 1);
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        [manager, worker].iter().for_each(|host| host.import_busybox("busybox"));
        let app = manager.path("app");
        let file = format!(
            "services:
  data:
    {{image: busybox, command: [sh, -c, 'echo shared > /files/note; sleep 1000'], stop_grace_period: 1s,
     volumes: [/files], deploy: {{placement: {{constraints: [node.role == worker]}}}}}}
  reader:
    {{image: busybox, command: [sh, -c, 'until cat /files/note; do sleep 1; done; sleep 1000'], stop_grace_period: 1s,
     volumes_from: ['data:ro']}}
  here: {{{SLEEPS}, scale: 0, volumes: ['./here:/data']}}
  there: {{{SLEEPS}, scale: 0, volumes: ['./there:/data'], deploy: {{placement: {{constraints: [node.role == worker]}}}}}}"
        );
        let project = write(&app, "compose.yml", &file);
        let first = manager.skep(&["up", &project]);
        assert!(first.code == 0 && first.err.contains("here is created only on"), "{first:?}");
        assert!(app.join("here").is_dir() && !app.join("there").exists());
        until("the note is read", || {
            manager.skep(&["service", "logs", "app_reader"]).out.contains("shared").then_some(())
        });

        std::fs::remove_dir(app.join("here")).unwrap();
        let again = manager.skep(&["up", &project]);
        assert!(
            again.err.contains("may have its data on another node") && !app.join("here").exists(),
            "{again:?}"
        );
    }
}
