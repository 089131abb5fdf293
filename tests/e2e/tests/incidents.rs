//! Tests that the release which has worked keeps serving, whatever is done after a bad one.

#[cfg(test)]
mod tests {
    use skep_harness::{Host, Load, until};

    fn swarm() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host.skep(&["swarm", "init"]).ok();
        host
    }

    #[test]
    fn after_a_crashing_release_each_command_acts_on_the_proven_one() {
        let host = swarm();
        let skep = |line: &str| host.skep(&Vec::from_iter(line.split(' ')));
        let deploy = |command: &str| {
            let file = format!(
                "services: {{web: {{image: busybox, command: {command}, init: true, secrets: [key], deploy: {{update_config: {{monitor: 1m}}, \
                 rollback_config: {{monitor: 1ms}}}}}}}}\nsecrets: {{key: {{external: true}}}}"
            );
            host.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], &file)
        };
        let tasks = || skep("service ps -q -f desired-state=running shop_web").ok();
        let key = || skep("service exec shop_web cat /run/secrets/key").ok();
        host.skep_with_input(&["secret", "create", "key", "-"], "leaked").ok();
        deploy("[sleep, '600']").ok();
        assert_eq!(deploy("['false']").code, 6);
        for line in ["service scale shop_web=1", "service scale shop_web=2", "stop shop", "start shop"] {
            skep(line).ok();
        }
        assert!(skep("service scale shop_web=2").err.contains("the newest release of shop_web is not live"));
        let before = tasks();
        skep("restart shop_web").ok();
        assert_eq!(tasks().lines().filter(|task| !before.contains(task)).count(), 2);
        host.skep_with_input(&["secret", "update", "--update-from", "-", "key"], "new").ok();
        assert_eq!(key(), "new");
        assert_eq!(skep("service inspect -f {{.UpdateStatus.State}} shop_web").ok(), "paused\n");
        let before = tasks();
        skep("service rollback shop_web").ok();
        assert_eq!((tasks(), key()), (before, "new".into()));
    }

    #[test]
    fn the_name_of_a_stack_wins_over_the_start_of_a_containers_id() {
        let host = swarm();
        let id = host.skep(&["run", "-d", "--name", "other", "skep/whoami"]).ok();
        let stack: String = id.chars().take(4).collect();
        host.skep_with_input(
            &["stack", "deploy", "-c", "-", &stack],
            "services: {web: {image: skep/whoami}}",
        )
        .ok();
        host.skep(&["stop", &stack]).ok();
        assert_eq!(host.skep(&["ps", "--format", "{{.Names}}"]).ok(), "other\n");
    }

    #[test]
    fn a_failed_release_leaves_the_port_and_the_names_with_the_proven_one() {
        let host = swarm();
        let deploy = |web: &str| {
            let client = "{image: busybox, command: [sleep, '600'], init: true, networks: [old, new]}";
            let file = format!(
                "services: {{web: {{image: skep/whoami, {web}}}, client: {client}}}\nnetworks: {{old: {{}}, new: {{}}}}"
            );
            host.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], &file).code
        };
        assert_eq!(deploy("ports: ['8080:80'], networks: [old]"), 0);
        assert_eq!(
            deploy("ports: ['8080:81'], networks: [new], pre_start: [{image: busybox, command: ['false']}]"),
            6
        );
        assert_eq!(host.get(8080, "/").unwrap().status, 200);
        host.skep(&["service", "exec", "shop_client", "wget", "-qO-", "http://web"]).ok();
    }

    #[test]
    fn a_renamed_service_serves_until_its_successor_has_been_released() {
        let host = swarm();
        let deploy = |name: &str, step: &str| {
            let file = format!(
                "x-skep: {{on_failure: rollback}}\nservices: {{{name}: {{image: skep/whoami, x-skep: {{http: 'http://test'}}, \
                 pre_start: [{{image: busybox, command: [sh, -c, '{step}']}}], deploy: {{update_config: {{monitor: 1s}}}}}}}}"
            );
            host.skep_with_input(&["stack", "deploy", "--prune", "-c", "-", "shop"], &file).code
        };
        let names = || host.skep(&["service", "ls", "--format", "{{.Name}}"]).ok();
        assert_eq!(deploy("web", "true"), 0);
        until("the route answers", || host.get(80, "/").ok().filter(|it| it.status == 200));
        let load = Load::start(&host.namespaces().client(), &[(host.namespaces().address(), 80).into()], 50);
        assert_eq!((deploy("site", "sleep 1; false"), names()), (5, "shop_web\n".into()));
        assert_eq!((deploy("site", "sleep 1"), names()), (0, "shop_site\n".into()));
        load.stop();
    }
}
