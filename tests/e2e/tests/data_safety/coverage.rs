//! Tests backups that are not those of one volume's files: of a whole stack, and of a command's output.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Bucket, Cluster, until};

    use crate::data_safety::journal::{Journal, on};

    #[test]
    fn the_backup_of_a_stack_brings_back_its_directory_and_its_anonymous_volume() {
        let mut cluster = Cluster::new(1, 0);
        let directory = tempfile::tempdir().unwrap();
        let [project, target] =
            ["shop", "backups"].map(|name| format!("{}/{name}", directory.path().display()));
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
}
