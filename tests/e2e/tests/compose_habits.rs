//! Tests the commands that users of Compose type in a project's directory.

#[cfg(test)]
mod tests {
    use std::fs::{self, File};

    use skep_harness::{Cluster, Host, Registry, until};

    const SERVICE: &str = "image: busybox, command: [sh, -c, 'echo I am $$ME; exec sleep 1000'], stop_signal: SIGKILL, \
                           deploy: {update_config: {monitor: 1ms}}";

    fn write(host: &Host, services: &str) {
        fs::create_dir_all(host.path("shop/web")).unwrap();
        fs::write(host.path("shop/compose.yml"), format!("services: {{{services}}}")).unwrap();
    }

    #[test]
    fn services_are_deployed_and_reached_by_their_short_names() {
        let host = Host::started();
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let both = format!(
            "db: {{{SERVICE}, environment: [ME=db], container_name: pg}}, web: {{{SERVICE}, environment: [ME=web], depends_on: [db]}}"
        );
        write(&host, &format!("{both}, old: {{{SERVICE}, profiles: [old]}}, idle: {{{SERVICE}}}"));
        assert!(skep("up -d wbe").failed().contains("no such service: wbe"));
        skep("up -d web old").ok();
        let services = || skep("service ls --format {{.Name}}={{.Replicas}}").ok().replace('\n', " ");
        assert_eq!(services(), "shop_db=1/1 shop_old=1/1 shop_web=1/1 ");

        ["db", "web"].iter().for_each(|name| drop(skep(&format!("exec {name} busybox touch /mark")).ok()));
        write(&host, &both);
        let said = skep("up --force-recreate --remove-orphans --no-deps web").ok();
        assert!(said.contains("Removing service shop_old") && !said.contains("Keeping"), "{said}");
        assert_eq!(
            ["db.1", "web", "pg"].map(|name| skep(&format!("exec {name} busybox ls /mark")).code),
            [0, 1, 0]
        );
        host.skep(&["exec", "pg", "cat", "/mark"]).ok();
        let mut fed = host.command();
        fed.current_dir(host.path("shop")).stdin(File::open(host.path("shop/compose.yml")).unwrap());
        assert!(fed.args(["exec", "-T", "db", "cat"]).output().unwrap().stdout.starts_with(b"services:"));

        until("both have logged", || {
            Some(skep("logs").ok()).filter(|it| it.contains("am db") && it.contains("am web"))
        });
        assert!(!skep("logs db").ok().contains("am web"));
        assert!(skep("down -v db").failed().contains("is a service of this project"));
        skep("stop web").ok();
        assert_eq!(services(), "shop_db=1/1 shop_web=0/0 ");
        skep("start").ok();
        skep("restart db").ok();
        assert_eq!(skep("exec db busybox ls /mark").code, 0, "a restart keeps the files");

        // The name of a service is no id, even if only a container has that.
        let id = skep("ps -q").ok()[..3].to_owned();
        write(&host, &format!("'{id}': {{{SERVICE}}}"));
        assert!(skep(&format!("logs {id}")).failed().contains(&format!("shop_{id}")));
        assert!(skep("down --remove-orphans").ok().contains("Stack shop is gone"));
    }

    #[test]
    fn the_other_commands_of_compose_take_short_names_too() {
        let host = Host::started();
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        write(
            &host,
            &format!(
                "web: {{{SERVICE}, ports: ['8080:80'], volumes: [/cache], restart: 'no'}}, db: {{{SERVICE}}}"
            ),
        );
        skep("-f compose.yml up -V").ok();
        assert_eq!(skep("port web 80").ok(), "0.0.0.0:8080\n");
        skep("cp compose.yml web:/cache/file").ok();
        assert!(skep("exec -T web cat /cache/file").ok().starts_with("services:"));
        until("the volume is data", || skep("up -V --dry-run").err.contains("does not renew").then_some(()));
        skep("kill web").ok();
        until("it has ended", || skep("service ps shop_web").ok().contains("137").then_some(()));
        skep("down web").ok();
        assert_eq!(skep("service ls --format {{.Name}}").ok(), "shop_db\n");
    }

    #[test]
    fn builds_use_other_services_profiles_and_secrets_from_dot_env() {
        let host = Host::started();
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let file = r#"
services:
  web:
    build: {dockerfile_inline: "FROM base\nENV A=1", additional_contexts: {base: "service:tool"}}
    command: [sleep, "600"]
    stop_signal: SIGKILL
    deploy: {update_config: {monitor: 1ms}}
  tool:
    build: {dockerfile_inline: "FROM busybox\nRUN --mount=type=secret,id=token cat /run/secrets/token >/seen", secrets: [token]}
    profiles: [tools]
secrets: {token: {environment: TOKEN}}
"#;
        fs::create_dir(host.path("shop")).unwrap();
        fs::write(host.path("shop/compose.yml"), file).unwrap();
        fs::write(host.path("shop/.env"), "TOKEN=from-the-file").unwrap();
        assert!(skep("up --scale wbe=2").failed().contains("no such service"));
        skep("up --scale web=2 --wait-timeout 200 web").ok();
        assert_eq!(skep("exec -T web.2 cat /seen").ok(), "from-the-file");
        assert!(skep("up --scale web=2 --dry-run").ok().contains("No changes"));
        assert!(skep("build tool").ok().contains("Building tool"));
    }

    #[test]
    fn pull_gets_the_images_and_up_names_ports_and_keys() {
        let host = Host::started();
        let _registry = Registry::on(&host);
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let db = "db: {image: '127.0.0.1:5000/db', command: [busybox, httpd, -f, -p, '3306'], ports: ['3307:3306'], stop_signal: SIGKILL}";
        write(
            &host,
            &format!(
                "{db}, web: {{build: web}}, typo: {{image: '127.0.0.1:5000/db', command: [nope], restart: 'no'}}"
            ),
        );
        host.import_busybox("127.0.0.1:5000/db");
        skep("push 127.0.0.1:5000/db").ok();
        skep("rmi 127.0.0.1:5000/db").ok();
        assert!(skep("pull web").ok().contains("skipped") && !skep("images").ok().contains("5000/db"));
        assert!(skep("pull").ok().contains("db pulled") && skep("images").ok().contains("5000/db"));
        let said = skep("up db").ok();
        assert!(said.contains("\n127.0.0.1:3307  shop_db"), "{said}");
        let said = skep("up typo").failed();
        assert!(said.contains("check services.typo.command in the compose file"), "{said}");
    }

    #[test]
    fn a_worker_reaches_its_database_until_it_has_stopped() {
        let host = Host::started();
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let usual = "image: busybox, restart: always, deploy: {update_config: {monitor: 1ms}}";
        let server = "echo saved > /index.html; exec busybox httpd -f -h /";
        let worker = r#"trap "sleep 1; busybox wget -qO- db >> /data/log; exit" TERM; sleep 1000 & wait"#;
        write(
            &host,
            &format!(
                "db: {{{usual}, command: [sh, -c, '{server}'], stop_signal: SIGKILL}}, \
             worker: {{{usual}, command: [sh, -c, '{worker}'], volumes: ['./data:/data'], depends_on: [db]}}"
            ),
        );
        for command in
            ["up", "stop", "start", "stop db worker", "start", "down", "up", "stack rm -d=false shop"]
        {
            skep(command).ok();
        }
        assert_eq!(fs::read_to_string(host.path("shop/data/log")).unwrap(), "saved\n".repeat(4));
    }

    #[test]
    fn a_workers_open_connection_to_another_node_outlasts_the_removal_of_its_stack() {
        let cluster = Cluster::new(1, 1);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        cluster.host(1).import_busybox("busybox");
        let on = |node| {
            format!(
                "image: busybox, restart: always, \
                 deploy: {{update_config: {{monitor: 1ms}}, placement: {{constraints: [node.hostname=={node}]}}}}"
            )
        };
        let talk = "echo first; until [ -e /end ]; do sleep 0.1; done; sleep 2; echo last; \
                    until busybox grep -q last /data/log; do sleep 0.1; done; busybox touch /done";
        let worker = format!(
            r#"trap "busybox touch /end" TERM; until busybox nc db 7 </dev/null; do sleep 0.1; done; ({talk}) | busybox nc db 7 > /data/log & until [ -e /done ]; do sleep 0.1; done"#
        );
        write(
            host,
            &format!(
                "db: {{{}, command: busybox nc -ll -p 7 -e cat, stop_signal: SIGKILL}}, \
                 worker: {{{}, command: [sh, -c, '{worker}'], volumes: ['./data:/data'], depends_on: [db]}}",
                on("host1"),
                on("host0")
            ),
        );
        let log = || fs::read_to_string(host.path("shop/data/log")).unwrap_or_default();
        host.skep_at(&host.path("shop"), "up").ok();
        until("the connection is open", || (log() == "first\n").then_some(()));
        host.skep_at(&host.path("shop"), "down").ok();
        assert_eq!(log(), "first\nlast\n");
    }

    #[test]
    fn a_service_that_cannot_be_stopped_holds_up_no_other_and_a_rollback_brings_an_orphan_back() {
        let host = Host::started();
        host.import_busybox("busybox");
        let skep = |line: &str| host.skep_at(&host.path("shop"), line);
        let services = || skep("service ls --format {{.Name}}={{.Replicas}}").ok().replace('\n', " ");
        let agent = SERVICE.replace("deploy: {", "deploy: {mode: global, ");
        let kept = format!("agent: {{{agent}}}, web: {{{SERVICE}}}");
        write(&host, &format!("{kept}, old: {{{SERVICE}}}"));
        skep("up -d").ok();
        write(&host, &kept);
        skep("up --remove-orphans web").ok();
        assert_eq!(services(), "shop_agent=1/1 shop_web=1/1 ");
        skep("stack rollback shop").ok();
        assert!(skep("stop agent web").failed().contains("cannot be stopped"));
        assert_eq!(services(), "shop_agent=1/1 shop_old=1/1 shop_web=0/0 ");
    }
}
