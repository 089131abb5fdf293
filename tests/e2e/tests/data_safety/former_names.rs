//! Tests restores of two volumes whose backups are under several names, or of different snapshots.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, Ran, until};
    use tempfile::TempDir;

    use crate::data_safety::journal::on;

    /// A stack with the volumes `rows` and `log`.
    struct Stack {
        cluster: Cluster,
        directory: TempDir,
        name: &'static str,
    }

    impl Stack {
        fn start(name: &'static str) -> Self {
            Self::start_in(Cluster::new(1, 0), name)
        }

        /// On the last host.
        fn start_in(mut cluster: Cluster, name: &'static str) -> Self {
            cluster.each_at_once(|host| host.import_busybox("bb:1"));
            let stack = Self { cluster, directory: tempfile::tempdir().unwrap(), name };
            let has_worker = stack.cluster.len() > 1;
            if has_worker {
                stack.skep("node update --availability pause host0").ok();
            }
            stack.skep(&format!("backup target add {}", stack.path("backups"))).ok();
            let file = "services:\n  db: {image: 'bb:1', command: [sleep, '1000'], stop_signal: KILL, volumes: ['rows:/rows', 'log:/log'], \
                        deploy: {update_config: {monitor: 1s}}}\nvolumes: {rows: {}, log: {}}\n";
            fs::write(stack.path("compose.yml"), file).unwrap();
            stack.up();
            if has_worker {
                stack.skep("node update --availability active host0").ok();
            }
            // From then on, one snapshot saves both, whichever is named.
            stack.skep(&format!("backup now {name}_rows {name}_log")).ok();
            stack
        }

        fn path(&self, name: &str) -> String {
            format!("{}/{name}", self.directory.path().display())
        }

        fn skep(&self, command: &str) -> Ran {
            on(self.cluster.host(0), command)
        }

        fn up(&self) {
            self.skep(&format!("up --name {} {}", self.name, self.path("compose.yml"))).ok();
        }

        fn rename(&mut self, name: &'static str) {
            self.skep(&format!("down {}", self.name)).ok();
            for volume in ["rows", "log"] {
                self.skep(&format!("volume rename {}_{volume} {name}_{volume}", self.name)).ok();
            }
            self.name = name;
            self.up();
        }

        fn lose_worker(&mut self) {
            self.cluster.host_mut(1).kill_everything();
            let state = || self.skep("node inspect -f {{.Status.State}} host1").ok();
            until("it is down", || (state().trim() == "down").then_some(()));
        }

        /// What both volumes hold, once the task runs.
        fn texts(&self) -> String {
            let read = || self.skep(&format!("service exec {}_db cat /rows/file /log/file", self.name));
            until("the task runs", || Some(read()).filter(|ran| ran.code == 0)).out
        }

        /// Writes the text to both volumes, and backs them up. Returns the ids of the two backups.
        fn save(&self, text: &str) -> [String; 2] {
            let (name, script) = (self.name, format!("echo {text} | tee /rows/file /log/file"));
            self.cluster.host(0).skep(&["service", "exec", &format!("{name}_db"), "sh", "-c", &script]).ok();
            self.skep(&format!("backup now {name}_rows")).ok();
            ["rows", "log"].map(|volume| {
                self.skep(&format!("backup ls -q {name}_{volume}")).ok().lines().last().unwrap().to_owned()
            })
        }

        /// Restores both volumes, which must then have these texts. Returns the warnings.
        #[track_caller]
        fn restore(&self, flags: &str, texts: [&str; 2]) -> String {
            let name = self.name;
            self.restore_with(&format!("{flags}{name}_rows {name}_log"), texts)
        }

        #[track_caller]
        fn restore_with(&self, arguments: &str, [rows, log]: [&str; 2]) -> String {
            let restored = self.skep(&format!("volume restore {arguments}"));
            let warnings = restored.err.clone();
            restored.ok();
            assert_eq!(self.texts(), format!("{rows}\n{log}\n"), "{warnings}");
            warnings
        }
    }

    #[test]
    fn renamed_volumes_go_back_together_to_a_time_before_their_names() {
        let mut stack = Stack::start("old");
        let [id, _] = stack.save("old");
        stack.rename("new");
        stack.save("new");

        let with_damaged = |volume: &str| {
            let [config, away] =
                ["config", "away"].map(|name| stack.path(&format!("backups/volumes/{volume}/1/{name}")));
            fs::rename(&config, &away).unwrap();
            fs::write(&config, "damaged").unwrap();
            let ran = stack.skep(&format!("volume restore --at {id} new_rows new_log"));
            fs::rename(&away, &config).unwrap();
            ran
        };
        let refused = with_damaged("old_rows");
        assert!(refused.code != 0 && refused.err.contains("If new_rows was called old_rows"), "{refused:?}");
        let warned = with_damaged("old_log");
        assert!(warned.err.contains("If new_log was called old_log"), "{warned:?}");
        stack.restore(&format!("--at {id} "), ["old"; 2]);

        // Under its first name, an older backup would fit that time too.
        let times = stack.skep("backup ls --format {{.Time}} new_rows").ok();
        // It has whole seconds, and the next backup must be later.
        std::thread::sleep(std::time::Duration::from_secs(1));
        stack.rename("old");
        stack.save("old");
        let warnings = stack.restore(&format!("--at {} ", times.lines().max().unwrap()), ["new"; 2]);
        for former in ["new_rows", "new_log"] {
            assert!(warnings.contains(&format!("which was made of the volume {former}")), "{warnings}");
        }
    }

    #[test]
    fn after_going_back_they_find_their_newest_backups_again() {
        let mut stack = Stack::start("shop");
        let [first, _] = stack.save("one");
        let back = format!("--at {first} ");
        stack.save("two");
        stack.rename("store");
        let [third, _] = stack.save("three");
        stack.restore(&back, ["one"; 2]);
        stack.restore("", ["three"; 2]);

        stack.rename("mall");
        stack.restore(&back, ["one"; 2]);
        assert_eq!(stack.skep("backup ls -q mall_rows").ok().lines().last(), Some(third.as_str()));
        let warnings = stack.restore("", ["three"; 2]);
        for former in ["store_rows", "store_log"] {
            assert!(warnings.contains(&format!("which was made of the volume {former}")), "{warnings}");
        }
    }

    #[test]
    fn a_snapshot_that_one_volume_lacks_is_not_passed_over_in_silence() {
        let mut stack = Stack::start("shop");
        stack.save("one");
        let [second_of_rows, _] = stack.save("two");
        stack.rename("store");
        let [_, third_of_log] = stack.save("three");

        stack.skep(&format!("backup rm {third_of_log}")).ok();
        let warnings = stack.restore("", ["two"; 2]);
        assert!(warnings.contains("so all go back to"), "{warnings}");
        let log_first = stack.skep("volume restore store_log store_rows");
        assert!(
            log_first.code == 0 && log_first.err.contains("store_rows has a later backup"),
            "{log_first:?}"
        );

        stack.skep(&format!("backup rm {second_of_rows}")).ok();
        let warnings = stack.restore("", ["three", "two"]);
        assert!(warnings.contains("their data may not fit together"), "{warnings}");
        // Each volume counts on the backup that it got.
        stack.skep("backup verify").ok();
    }

    #[test]
    fn a_volume_that_goes_back_because_its_node_is_down_is_not_passed_over_in_silence() {
        let mut stack = Stack::start_in(Cluster::new(1, 1), "shop");
        stack.save("one");
        let [second_of_rows, _] = stack.save("two");
        let [_, third_of_log] = stack.save("three");
        for id in [second_of_rows, third_of_log] {
            stack.skep(&format!("backup rm {id}")).ok();
        }
        stack.lose_worker();
        let warnings = stack.restore_with("shop_rows", ["three", "two"]);
        assert!(warnings.contains("their data may not fit together"), "{warnings}");
    }

    #[test]
    fn the_loss_of_a_volume_counts_from_the_snapshot_that_a_recovery_takes() {
        let mut stack = Stack::start_in(Cluster::new(1, 1), "shop");
        stack.save("one");
        let [_, second_of_log] = stack.save("two");
        stack.skep(&format!("backup rm {second_of_log}")).ok();
        stack.lose_worker();
        let times = stack.skep("backup status --format {{.SavedAt}}").ok();
        let [of_log, of_rows] = Vec::from_iter(times.lines())[..] else { panic!("{times}") };
        assert_eq!(of_rows, of_log);

        stack.skep("node rm host1").ok();
        stack.cluster.api(0).post("/swarm/volumes/shop_rows/recover", &serde_json::json!({})).unwrap();
        assert_eq!(stack.texts(), "one\none\n");
        let volumes = stack.cluster.api(0).get("/swarm/volumes").unwrap();
        let volumes = volumes.as_array().unwrap().iter();
        let last = Vec::from_iter(volumes.map(|volume| &volume["Protection"]["Backup"]["LastSuccess"]));
        assert_eq!(last, [of_log; 2]);
    }

    #[test]
    fn once_the_newest_backup_is_removed_that_of_a_former_name_counts() {
        let mut stack = Stack::start("shop");
        stack.rename("store");
        let [second, _] = stack.save("two");
        stack.rename("shop");
        for id in stack.save("three") {
            stack.skep(&format!("backup rm {id}")).ok();
        }
        assert!(stack.skep("backup ls -q shop_rows").ok().contains(&second));
        stack.restore("", ["two"; 2]);
    }
}
