//! Tests that PostgreSQL under pgbench keeps its data through everyday commands in a random order.
//!
//! Each command is given once. `SKEP_TEST_MINUTES=30` goes on for that long, and `SKEP_TEST_SEED` repeats an order.

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fs;
    use std::time::{Duration, Instant};

    use rand::rngs::StdRng;
    use rand::seq::SliceRandom;
    use rand::{Rng, SeedableRng};
    use skep_harness::{Cluster, POSTGRES, eventually};
    use tempfile::TempDir;

    /// All hosts share `/witness`. A server holds a lock there until it has ended, which takes two more seconds than usual.
    const SERVER: &str = r#"
exec 9> /witness/lock
/flock -n 9 || echo "two servers" >> /witness/faults
[ -s /var/lib/postgresql/data/PG_VERSION ] || [ ! -e /witness/filled ] || echo "an empty database" >> /witness/faults
trap 'stop=1' INT
/bin/start &
while [ -z "$stop" ] && kill -0 $!; do sleep 0.2; done
sleep 2
until ! kill -INT $!; do sleep 0.2; done
"#;
    /// Runs pgbench again and again. Each run marks its rows, and reports how many were confirmed.
    const CLIENT: &str = r#"
echo 'insert into rows values (:run);' > /tmp/script
run=0
until [ -e /witness/enough ]; do
  run=$((run + 1))
  pgbench -n -f /tmp/script -D run=$run -c 2 -R 100 -T 4 "$SERVER" > /tmp/out 2>&1 || sleep 0.5
  sed -n "s/^number of transactions actually processed: \([1-9][0-9]*\).*/$run \1/p" /tmp/out >> /witness/confirmed
done
"#;

    #[derive(Clone, Copy, Debug)]
    enum Command {
        Stop,
        Scale,
        Update,
        Rollback,
        Rename,
        Redeploy,
        Drain,
        Prune,
        Restart,
        Cut,
    }

    struct Shop {
        cluster: Cluster,
        witness: TempDir,
        random: StdRng,
        /// The service's name in the stack file is `db` and this number.
        name: u32,
    }

    impl Shop {
        fn start(seed: u64) -> Self {
            let mut cluster = Cluster::new(3, 0);
            cluster.each_at_once(|host| host.import_packaged(&POSTGRES, "postgres:15"));
            let witness = tempfile::tempdir().unwrap();
            for (name, text) in [("server", SERVER), ("client", CLIENT), ("password", "secret")] {
                fs::write(witness.path().join(name), text).unwrap();
            }
            let mut shop = Self { cluster, witness, random: StdRng::seed_from_u64(seed), name: 0 };
            shop.deploy();
            shop.sql("create table if not exists rows (run int)");
            fs::write(shop.witness.path().join("filled"), "").unwrap();
            let (witness, server) = (shop.witness.path().display(), format!("SERVER={}", shop.server()));
            let run =
                format!("run -d --name pgbench --network host -v {witness}:/witness --entrypoint sh -e");
            let run: Vec<&str> =
                run.split(' ').chain([&server[..], "postgres:15", "/witness/client"]).collect();
            shop.cluster.host(0).skep(&run).ok();
            shop
        }

        fn server(&self) -> String {
            let host = self.cluster.host(0).namespaces().address();
            format!(
                "host={host} user=postgres password=secret connect_timeout=2 keepalives_idle=2 tcp_user_timeout=4000"
            )
        }

        /// Waits until the database answers.
        fn sql(&self, query: &str) -> String {
            let (server, mut answer) = (self.server(), String::new());
            let run = "run --rm --network host --entrypoint psql postgres:15 -At -c".split(' ');
            let run: Vec<&str> = run.chain([query, &server]).collect();
            eventually(|| {
                let ran = self.cluster.host(0).skep(&run);
                answer.clone_from(&ran.out);
                if ran.code == 0 {
                    Ok(())
                } else {
                    Err(format!("{ran:?} {:?}", self.cluster.host(0).skep(&["why", "shop"])))
                }
            });
            answer
        }

        fn deploy(&mut self) {
            let (name, witness) = (self.name, self.witness.path().display().to_string());
            let file = format!(
                "services:\n  db{name}:\n    image: postgres:15\n    entrypoint: [sh, /witness/server]\n    \
                 environment: [POSTGRES_PASSWORD_FILE=/witness/password]\n    ports: ['5432:5432']\n    \
                 stop_grace_period: 40s\n    deploy: {{restart_policy: {{delay: 1s}}}}\n    \
                 volumes: ['data:/var/lib/postgresql/data', '{witness}:/witness', '/usr/bin/flock:/flock:ro']\n\
                 volumes: {{data: }}\n"
            );
            fs::write(format!("{witness}/compose.yml"), file).unwrap();
            self.skep(&format!(
                "stack deploy --detach --prune --resolve-image never -c {witness}/compose.yml shop"
            ));
        }

        /// Runs a command on any manager until it succeeds. `DB` stands for the service.
        fn skep(&mut self, line: &str) -> String {
            let line = line.replace("DB", &format!("shop_db{}", self.name));
            let (host, mut out) = (self.cluster.host(self.random.random_range(0..3)), String::new());
            eventually(|| {
                let ran = host.skep(&line.split(' ').collect::<Vec<_>>());
                out.clone_from(&ran.out);
                if ran.code == 0 { Ok(()) } else { Err(format!("{line}: {ran:?}")) }
            });
            out
        }

        /// The host with the data, and now and then any host.
        fn victim(&mut self) -> u8 {
            let has_data =
                |number: &u8| self.cluster.host(*number).path("data/volumes/shop_data/_data/base").exists();
            let home = (0..3).find(has_data).expect("a host has the database");
            if self.random.random_bool(0.7) { home } else { self.random.random_range(0..3) }
        }

        fn pause(&mut self, longest_ms: u64) {
            std::thread::sleep(Duration::from_millis(self.random.random_range(0..longest_ms)));
        }

        /// Gives two commands, with a short pause between them.
        fn both(&mut self, first: &str, second: &str) {
            self.skep(first);
            self.pause(2_000);
            self.skep(second);
        }

        fn give(&mut self, command: Command) {
            let (victim, mark) = (self.victim(), self.random.random::<u32>());
            match command {
                Command::Stop => self.both("stop DB", "start DB"),
                Command::Scale => self.both("service scale -d DB=0", "service scale -d DB=1"),
                Command::Update => {
                    self.both(
                        &format!("service update -d --env-add A={mark} DB"),
                        "service update -d --force DB",
                    );
                }
                Command::Rollback => {
                    self.both(&format!("service update -d --env-add B={mark} DB"), "service rollback -d DB");
                }
                Command::Rename => {
                    self.name += 1;
                    self.deploy();
                }
                Command::Redeploy => {
                    self.skep("stack rm shop");
                    self.pause(2_000);
                    self.deploy();
                }
                Command::Drain => {
                    // To drain a node that is down gives up its data.
                    self.cluster.until_whole(3);
                    let update = format!("node update host{victim} --availability");
                    self.both(&format!("{update} drain"), &format!("{update} active"));
                }
                Command::Prune => {
                    self.skep("stop DB");
                    self.cluster.host(victim).skep(&["volume", "prune", "-af"]);
                    self.cluster.host(victim).skep(&["system", "prune", "-af", "--volumes"]);
                    self.skep("start DB");
                }
                Command::Restart => {
                    self.skep("service update -d --force DB");
                    self.pause(3_000);
                    self.cluster.host_mut(victim).kill_daemon();
                    self.pause(10_000);
                    self.cluster.host_mut(victim).start();
                }
                Command::Cut => {
                    self.cluster.set_cut(victim, true);
                    self.pause(20_000);
                    self.cluster.set_cut(victim, false);
                }
            }
        }

        fn read(&self, name: &str) -> String {
            fs::read_to_string(self.witness.path().join(name)).unwrap_or_default()
        }

        /// Returns the number of confirmed rows.
        fn check(&self) -> u64 {
            let counts = |text: String| -> BTreeMap<u64, u64> {
                let pairs = text.lines().filter_map(|line| line.split_once([' ', '|']));
                pairs.map(|(run, rows)| (run.parse().unwrap(), rows.parse().unwrap())).collect()
            };
            assert_eq!(self.read("faults"), "");
            let confirmed = counts(self.read("confirmed"));
            let stored = counts(self.sql("select run, count(*) from rows group by run"));
            for (run, rows) in &confirmed {
                assert!(stored.get(run) >= Some(rows), "run {run} has {:?} of {rows} rows", stored.get(run));
            }
            assert_eq!(self.read("faults"), "");
            confirmed.values().sum()
        }
    }

    #[test]
    fn one_server_keeps_every_confirmed_row() {
        use Command::{Cut, Drain, Prune, Redeploy, Rename, Restart, Rollback, Scale, Stop, Update};
        let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
        let seed = number("SKEP_TEST_SEED").unwrap_or_else(|| StdRng::from_os_rng().random());
        println!("SKEP_TEST_SEED={seed}");
        let mut shop = Shop::start(seed);
        let (began, time) =
            (Instant::now(), Duration::from_secs(60 * number("SKEP_TEST_MINUTES").unwrap_or(0)));
        let mut commands = [Stop, Scale, Update, Rollback, Rename, Redeploy, Drain, Prune, Restart, Cut];
        loop {
            commands.shuffle(&mut shop.random);
            for command in commands {
                println!("{:4} s: {command:?}", began.elapsed().as_secs());
                shop.give(command);
                // Otherwise the next command meets what is left of this one.
                if shop.random.random_bool(0.5) {
                    println!("        {} rows", shop.check());
                    shop.pause(2_000);
                }
            }
            if began.elapsed() >= time {
                break;
            }
        }
        eventually(|| if shop.check() > 0 { Ok(()) } else { Err("pgbench has written nothing".into()) });
        fs::write(shop.witness.path().join("enough"), "").unwrap();
        shop.cluster.host(0).skep(&["wait", "pgbench"]).ok();
        println!("{} confirmed rows are there", shop.check());
    }
}
