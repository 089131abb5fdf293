//! Tests backups that are not those of one volume's files: of a whole stack, and of a command's output.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Bucket, Cluster, until};

    use crate::data_safety::journal::{Journal, on};

    #[test]
    fn an_included_path_is_not_passed_while_a_node_does_not_answer() {
        let (mut cluster, directory) = (Cluster::new(1, 1), tempfile::tempdir().unwrap());
        cluster.each_at_once(|host| host.import_busybox("bb:1"));
        let (host, top) = (cluster.host(0), directory.path().display());
        let deploy = |name: &str, settings: &str| {
            let file = format!(
                "services: {{db: {{image: 'bb:1', command: [sh, -c, 'echo >> /rows; exec sleep 600'], volumes: ['{top}/{name}:/rows'], \
                 deploy: {{placement: {{constraints: [node.hostname==host1]}}}}, x-skep: {{{settings}}}}}}}"
            );
            host.skep_with_input(&["stack", "deploy", "--detach", "-c", "-", name], &file)
        };
        fs::write(format!("{top}/written"), "").unwrap();
        deploy("written", "").ok();
        until("it is data", || on(host, "backup status").ok().contains("/written").then_some(()));
        cluster.set_cut(1, true);
        let included = "backup: yearly, backup_include: [/rows]";
        assert!(deploy("new", included).failed().contains("host1 does not answer"));
        assert!(deploy("written", included).failed().contains("which is a single file"));
    }

    #[test]
    fn the_backup_of_a_stack_brings_back_its_directory_and_its_anonymous_volume() {
        let mut cluster = Cluster::new(1, 0);
        let directory = tempfile::tempdir().unwrap();
        let other_disk = tempfile::tempdir_in("/dev/shm").unwrap();
        let (project, target) =
            (format!("{}/shop", directory.path().display()), other_disk.path().display().to_string());
        let file = "x-skep: {backup: yearly}\nservices:\n  db: {image: 'bb:1', command: [sleep, '1000'], stop_signal: KILL, \
                    volumes: ['./data:/a', /b, 'named:/c'], deploy: {update_config: {monitor: 1s}}}\nvolumes: {named: {}}\n";
        fs::create_dir(&project).unwrap();
        fs::write(format!("{project}/compose.yml"), file).unwrap();
        let host = cluster.host(0);
        host.import_busybox("bb:1");
        on(host, &format!("up {project}")).ok();
        assert!(on(host, "backup status").err.contains("shop/data is not backed up until"));
        host.skep(&["service", "exec", "shop_db", "sh", "-c", "for d in a b c; do echo $d > /$d/file; done"])
            .ok();
        on(host, "service update -d --label-add keeps=backups shop_db").ok();
        assert!(on(host, "volume restore ./data").failed().contains("backup status"));
        let status = |field: &str| on(host, &format!("backup status --format {{{{.{field}}}}}")).ok();
        until("all places have a schedule", || {
            (status("Schedule").matches("yearly").count() == 3).then_some(())
        });
        assert_eq!(status("Loss"), "everything\n".repeat(3));
        let key = on(host, &format!("backup target add {target}")).ok();
        on(host, "backup now").ok();
        assert_eq!(status("Source"), "backup in default\n".repeat(3));

        cluster.host_mut(0).kill_everything();
        fs::rename(&project, directory.path().join("lost")).unwrap();
        let spare = cluster.add_host();
        Bucket::skep(cluster.host(spare), key.trim(), &["swarm", "restore", "--from", &target]).ok();
        let read = || on(cluster.host(spare), "service exec shop_db cat /a/file /b/file /c/file");
        assert_eq!(until("the task runs", || Some(read()).filter(|ran| ran.code == 0)).out, "a\nb\nc\n");
        on(cluster.host(spare), "image inspect bb:1").ok();
    }

    #[test]
    fn a_backup_covers_old_files_in_a_directory_and_a_volume_that_has_just_been_written() {
        let (cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
        let (host, top) = (cluster.host(0), directory.path().display());
        fs::create_dir_all(format!("{top}/shop/photos")).unwrap();
        fs::write(format!("{top}/shop/photos/old"), "").unwrap();
        host.import_busybox("bb:1");
        let other_disk = tempfile::tempdir_in("/dev/shm").unwrap();
        on(host, &format!("backup target add {}", other_disk.path().display())).ok();
        for policy in ["", "x-skep: {backup: yearly}\n"] {
            let services = "services:\n  web: {image: 'bb:1', command: [sleep, '1000'], stop_signal: KILL, volumes: ['./photos:/a', /b], \
                            deploy: {update_config: {monitor: 1s}}}\n";
            fs::write(format!("{top}/shop/compose.yml"), [policy, services].concat()).unwrap();
            on(host, &format!("up {top}/shop")).ok();
        }
        until("the directory counts", || on(host, "backup status -q").ok().contains("photos").then_some(()));
        host.skep(&["service", "exec", "shop_web", "sh", "-c", "echo > /b/file"]).ok();
        let warnings = on(host, "backup now").err;
        let saved = || on(host, "backup status --format {{.Source}}").ok() == "backup in default\n".repeat(2);
        assert!(saved() || warnings.contains("is not backed up until"), "{warnings}");
        until("both are saved", || saved().then_some(()));
    }

    #[test]
    fn the_command_of_a_backup_does_not_run_in_another_stack_that_shares_the_volume() {
        let (journal, directory) = (Journal::start(Cluster::new(1, 0), 0, ""), tempfile::tempdir().unwrap());
        let file = "services:\n  reader: {image: 'bb:1', command: [sleep, '1000'], stop_signal: KILL, hostname: guest, \
                    volumes: ['data:/d:ro']}\nvolumes:\n  data: {name: shop_data, x-skep: {backup: {command: busybox hostname}}}\n";
        let top = directory.path().display();
        fs::write(format!("{top}/guest.yml"), file).unwrap();
        journal.skep(&format!("backup target add {top}/backups")).ok();
        journal.skep(&format!("stack deploy --detach=false -c {top}/guest.yml guest")).ok();
        journal.skep("backup now").ok();
        let ids = journal.skep("backup ls -q shop_data").ok();
        assert_eq!(journal.skep(&format!("backup cat {}", ids.lines().last().unwrap())).ok(), "guest\n");
    }

    #[test]
    fn a_target_that_has_moved_without_its_backups_is_reported() {
        let (journal, directory) =
            (Journal::start(Cluster::new(1, 0), 0, "backup: yearly"), tempfile::tempdir().unwrap());
        let top = directory.path().display();
        let key = journal.skep(&format!("backup target add {top}/old")).ok();
        journal.skep("backup now").ok();
        fs::create_dir(format!("{top}/new")).unwrap();
        fs::copy(format!("{top}/old/skep-target.json"), format!("{top}/new/skep-target.json")).unwrap();
        fs::write(format!("{top}/key"), key).unwrap();
        journal.skep(&format!("backup target add --key-file {top}/key {top}/new")).ok();
        assert!(journal.skep("doctor").out.contains("is not at the target's new address"));
    }

    #[test]
    fn only_the_whole_output_of_a_successful_command_becomes_a_backup() {
        let journal =
            Journal::start(Cluster::new(1, 0), 0, "backup: {schedule: yearly, command: sh /data/script}");
        let (host, directory) = (journal.cluster.host(0), tempfile::tempdir().unwrap());
        let script = |text: &str| fs::write(host.path("data/volumes/shop_data/_data/script"), text).unwrap();
        journal.skep(&format!("backup target add {}", directory.path().display())).ok();
        for (text, said) in
            [("echo half; echo broken >&2; exit 3", "exit code 3: broken"), ("true", "wrote nothing")]
        {
            script(text);
            assert!(journal.skep("backup now").failed().contains(said));
        }
        script("echo half; exec sleep 987");
        let runs = || journal.skep("service exec shop_db busybox ps").ok().contains("sleep 987");
        std::thread::scope(|scope| {
            let asked = scope.spawn(|| on(host, "backup now").failed());
            // The first scheduled backup may come before the one that was asked for.
            until("the command is cancelled", || {
                if runs() {
                    journal.skep("volume cancel shop_data");
                }
                asked.is_finished().then_some(())
            });
        });
        until("the command is killed", || (!runs()).then_some(()));
        assert_eq!(journal.skep("backup ls -q shop_data").ok(), "");

        script("echo notice >&2; busybox seq 700000");
        journal.skep("backup now").ok();
        let ids = journal.skep("backup ls -q shop_data").ok();
        let advice = format!("backup cat {}", ids.lines().last().unwrap());
        assert!(journal.skep("volume restore shop_data").failed().contains(&advice));
        assert!(journal.skep(&advice).ok().lines().eq((1..=700_000).map(|row| row.to_string())));
        assert!(!host.path("data/volumes/.mirrors").exists());
    }

    #[test]
    fn the_backups_of_an_anonymous_volume_follow_it_to_its_name_and_its_new_service() {
        let (mut cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
        let (host, top) = (cluster.host(0), directory.path().display());
        fs::create_dir(format!("{top}/shop")).unwrap();
        host.import_busybox("bb:1");
        let up = |service: &str, mount: &str| {
            let file = format!(
                "x-skep: {{backup: yearly}}\nservices:\n  {service}: {{image: 'bb:1', command: [sleep, '1000'], stop_signal: KILL, \
                 volumes: ['{mount}'], deploy: {{update_config: {{monitor: 1s}}}}}}\nvolumes: {{named: {{}}}}\n"
            );
            fs::write(format!("{top}/shop/compose.yml"), file).unwrap();
            on(host, &format!("up --prune --consent lost-data:shop_pg {top}/shop")).ok();
        };
        let write = |service, text: &str| {
            host.skep(&["service", "exec", service, "sh", "-c", &format!("echo {text} > /data/file")]).ok()
        };
        up("db", "/data");
        write("shop_db", "one");
        until("it has a schedule", || on(host, "backup status").ok().contains("yearly").then_some(()));
        let anonymous = on(host, "backup status -q").ok().trim().to_owned();
        let target = format!("{top}/backups");
        let key = on(host, &format!("backup target add {target}")).ok();
        on(host, "backup now").ok();
        let ids = on(host, &format!("backup ls -q {anonymous}")).ok();
        up("pg", "/data");
        on(host, &format!("volume rename {anonymous} shop_named")).ok();
        up("pg", "named:/data");
        write("shop_pg", "two");
        on(host, "backup now").ok();
        assert!(!on(host, "backup status").err.contains("not backed up"));
        on(host, &format!("volume restore --at {} shop_named", ids.lines().last().unwrap())).ok();
        on(host, "backup now").ok();

        cluster.host_mut(0).kill_everything();
        let spare = cluster.add_host();
        let restored =
            Bucket::skep(cluster.host(spare), key.trim(), &["swarm", "restore", "--from", &target]);
        assert!(!restored.err.contains("shop_named is not restored"), "{}", restored.err);
        restored.ok();
        let read = || on(cluster.host(spare), "service exec shop_pg cat /data/file");
        assert_eq!(until("the task runs", || Some(read()).filter(|ran| ran.code == 0)).out, "one\n");
    }
}
