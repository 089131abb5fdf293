//! Tests the manual's ways to back up PostgreSQL, under 200 transactions a second. Each prints its slowest transaction.
//!
//! `SKEP_TEST_SCALE=300` makes a database of 5 GB, and `SKEP_TEST_DISK` names a directory for the node's data, such as one on XFS.

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::time::Instant;
    use std::{env, fs};

    use skep_harness::{Host, POSTGRES, eventually, skep_binary};
    use tempfile::TempDir;

    /// The first backup starts by itself as soon as there is a target.
    const FIRST_BACKUP: &str = r#"
        skep backup target add "$PWD/backups"
        until [ -n "$(skep backup ls -q shop_data)" ]; do
          if grep -A 1 'backup of volume shop_data failed' <(skep doctor); then exit 1; fi
          sleep 2
        done"#;
    /// Each of pgbench's transactions adds the same to all of these.
    const IS_CONSISTENT: &str = "select sum(delta) = (select sum(abalance) from pgbench_accounts) and \
                                 sum(delta) = (select sum(bbalance) from pgbench_branches) from pgbench_history";

    struct Shop {
        host: Host,
        _disk: Option<TempDir>,
    }

    impl Shop {
        /// `policy` is the `x-skep` of its volume.
        fn start(policy: &str) -> Self {
            let mut host = Host::new();
            let disk = env::var_os("SKEP_TEST_DISK").map(|path| tempfile::tempdir_in(path).unwrap());
            if let Some(disk) = &disk {
                host.variable("SKEP_DATA_ROOT", disk.path().to_str().unwrap());
            }
            host.start();
            host.import_packaged(&POSTGRES, "postgres:15");
            let file = format!(
                "services:\n  db:\n    image: postgres:15\n    stop_grace_period: 2m\n    \
                 environment: {{POSTGRES_PASSWORD_FILE: /run/secrets/password, PGUSER: postgres, PGPASSWORD: secret}}\n    \
                 healthcheck: {{test: [CMD, pg_isready], start_interval: 200ms, start_period: 5m}}\n    \
                 deploy: {{update_config: {{monitor: 1s}}}}\n    secrets: [password]\n    \
                 volumes: ['data:/var/lib/postgresql/data']\n\
                 networks: {{default: {{attachable: true}}}}\n\
                 volumes: {{data: {{x-skep: {{{policy}}}}}}}\nsecrets: {{password: {{file: password}}}}\n"
            );
            fs::create_dir(host.path("shop")).unwrap();
            fs::write(host.path("shop/compose.yml"), file).unwrap();
            fs::write(host.path("shop/password"), "secret").unwrap();
            let shop = Self { host, _disk: disk };
            shop.run("skep swarm init; skep up; skep exec shop_db pgbench -i -q -s ${SKEP_TEST_SCALE:-1}");
            shop.sql("alter system set wal_keep_size = 1000");
            shop.sql("select pg_reload_conf(); checkpoint");
            shop
        }

        /// Runs a script in the project's directory. At a large scale, that takes longer than commands may otherwise.
        fn run(&self, script: &str) -> String {
            let mut shell = Command::new("bash");
            self.host.enter(&mut shell);
            shell.env("SKEP_HOST", format!("unix://{}", self.host.socket().display()));
            shell
                .args(["-eo", "pipefail", "-c", &format!("skep() {{ \"$0\" \"$@\"; }}; {script}")])
                .arg(skep_binary());
            let output = shell.current_dir(self.host.path("shop")).output().unwrap();
            assert!(output.status.success(), "{script}: {output:?}");
            String::from_utf8_lossy(&output.stdout).into_owned()
        }

        fn sql(&self, query: &str) -> String {
            self.run(&format!("skep exec shop_db psql -Atc '{query}'"))
        }

        /// Runs the script while pgbench works, and returns the id of the newest backup.
        fn back_up(&self, script: &str) -> String {
            let rows = || self.sql("select count(*) from pgbench_history");
            let before = rows();
            self.run(
                "skep run -d --name load --network shop_default -e PGPASSWORD=secret -v \"$PWD:/out\" --entrypoint pgbench postgres:15 \
                 -h db -U postgres -n -c 4 -R 200 -T 3600 --log --log-prefix /out/times postgres",
            );
            eventually(|| if rows() == before { Err(self.run("skep logs load 2>&1")) } else { Ok(()) });
            let began = Instant::now();
            self.run(script);
            let took = began.elapsed();
            // That signal tells it that its time is over.
            self.run("skep kill -s ALRM load; test $(skep wait load) = 0; skep rm load");
            let times = self.run("cut -d ' ' -f 3 times.*; rm times.*");
            let slowest_ms = times.lines().map(|micros| micros.parse::<u64>().unwrap() / 1000).max().unwrap();
            println!(
                "the backup took {took:.0?}, and the slowest of {} transactions {slowest_ms} ms",
                times.lines().count()
            );
            self.run("skep backup ls -q shop_data").lines().last().unwrap().to_owned()
        }

        fn restore(&self, script: &str) {
            self.sql("drop table pgbench_accounts");
            let began = Instant::now();
            self.run(script);
            println!("the restore took {:.0?}", began.elapsed());
            assert_eq!(self.sql(IS_CONSISTENT), "t\n");
            self.run("skep exec shop_db pg_amcheck --install-missing --jobs 2 postgres");
        }
    }

    #[test]
    fn snapshots_restore_and_the_command_returns_when_the_database_answers() {
        let shop = Shop::start("backup: yearly, freeze_limit: 10s");
        for id in [FIRST_BACKUP, "skep backup now"].map(|script| shop.back_up(script)) {
            shop.restore(&format!("skep volume restore --at {id} shop_data"));
        }
    }

    #[test]
    fn the_output_of_pg_dump_restores() {
        let shop = Shop::start("backup: {schedule: yearly, command: pg_dump -U postgres -Fc -Z0 postgres}");
        let id = shop.back_up(FIRST_BACKUP);
        shop.restore(&format!(
            "skep backup cat {id} | skep exec -iT shop_db pg_restore -U postgres --clean --if-exists --single-transaction -d postgres"
        ));
    }

    #[test]
    fn the_output_of_pg_basebackup_restores() {
        let shop = Shop::start(
            "backup: {schedule: yearly, command: pg_basebackup -U postgres -D - -Ft -X fetch -c fast}",
        );
        let id = shop.back_up(FIRST_BACKUP);
        // The official image corrects the directory's owner and mode by itself.
        shop.restore(&format!(
            "skep down; skep volume rename shop_data shop_old; skep backup cat {id} | skep run --rm -i -v shop_data:/data \
             --entrypoint sh postgres:15 -c 'tar -x -C /data && chown 101 /data && chmod 700 /data'; skep up"
        ));
    }
}
