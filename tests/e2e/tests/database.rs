//! Tests the example with PostgreSQL: a move under load, a dump, and the loss of all hosts.
//!
//! `SKEP_TEST_SCALE=130` makes a database of 2 GB, and then also checks how long the move keeps it down.

#[cfg(test)]
mod tests {
    use std::process::Stdio;
    use std::time::{Duration, Instant};

    use skep_harness::{Bucket, Cluster, Host, POSTGRES, eventually, example};

    /// Inserts rows one by one, and prints the time of each that was confirmed. pgbench runs beside it.
    const LOAD: &str = r#"
(while true; do pgbench -n -c 2 -R 200 -T 3600 "$SERVER" > /dev/null 2>&1; sleep 0.2; done) &
row=0
while true; do
  row=$((row + 1))
  psql -qc "insert into confirmed values ($row)" "$SERVER" 2> /dev/null && echo "$row $(cut -d' ' -f1 /proc/uptime)"
  sleep 0.05
done
"#;

    fn skep(host: &Host, line: &str) -> String {
        host.skep(&line.split(' ').collect::<Vec<_>>()).ok()
    }

    fn server(host: &Host) -> String {
        format!("host={} user=postgres password=change-me connect_timeout=2", host.namespaces().address())
    }

    /// Runs a client of PostgreSQL until it succeeds.
    fn client(host: &Host, words: &[&str]) -> String {
        let (server, mut answer) = (server(host), String::new());
        let run =
            [&["run", "--rm", "--network", "host", "--entrypoint", "env", "postgres:15"], words, &[&server]]
                .concat();
        eventually(|| {
            let ran = host.skep(&run);
            answer.clone_from(&ran.out);
            if ran.code == 0 { Ok(()) } else { Err(format!("{ran:?} {:?}", host.skep(&["why", "ledger"]))) }
        });
        answer
    }

    fn sql(host: &Host, query: &str) -> String {
        client(host, &["psql", "-At", "-c", query]).trim().to_owned()
    }

    fn deployed(hosts: u8) -> Cluster {
        let mut cluster = Cluster::new(1, hosts - 1);
        cluster.each_at_once(|host| host.import_packaged(&POSTGRES, "postgres:15"));
        cluster.host(0).skep(&["up", example("database").to_str().unwrap()]).ok();
        cluster
    }

    /// The confirmed rows, each with its time in seconds.
    fn confirmed(host: &Host) -> Vec<(u64, f64)> {
        let log = skep(host, "logs load");
        log.lines()
            .filter_map(|line| line.split_once(' '))
            .map(|(row, at)| (row.parse().unwrap(), at.parse().unwrap()))
            .collect()
    }

    /// The longest time without a confirmed row while the command runs.
    fn downtime(host: &Host, line: &str) -> f64 {
        let goes_on = |count| {
            eventually(|| if confirmed(host).len() > count + 5 { Ok(()) } else { Err("no rows".into()) })
        };
        goes_on(confirmed(host).len());
        let (before, began) = (confirmed(host).len() - 1, Instant::now());
        println!("{}", skep(host, line));
        goes_on(confirmed(host).len());
        let gap = confirmed(host)[before..].windows(2).map(|pair| pair[1].1 - pair[0].1).fold(0.0, f64::max);
        println!("{line}: took {:.1?}, down for {gap:.2} s", began.elapsed());
        gap
    }

    #[test]
    fn a_move_under_load_loses_no_confirmed_row() {
        let scale = std::env::var("SKEP_TEST_SCALE").ok();
        let cluster = deployed(2);
        let host = cluster.host(0);
        sql(host, "create table confirmed (number int)");
        client(host, &["pgbench", "-i", "-q", "-s", scale.as_deref().unwrap_or("1")]);
        if scale.is_some() {
            // Without a copy at the destination, the move has to send everything.
            let file =
                std::fs::read_to_string(example("database")).unwrap().replace("copies: 2", "copies: 0");
            let file = file
                .replace("build: clerk", "image: ledger-clerk")
                .replace("file: password", "file: /dev/stdin");
            std::fs::write(host.path("compose.yml"), file).unwrap();
            host.skep_with_input(&["up", host.path("compose.yml").to_str().unwrap()], "change-me").ok();
            println!("size: {}", sql(host, "select pg_size_pretty(pg_database_size('postgres'))"));
            sql(host, "checkpoint");
            std::thread::sleep(Duration::from_secs(20));
        }
        let variable = format!("SERVER={}", server(host));
        let run = [
            "run",
            "-d",
            "--name",
            "load",
            "--network",
            "host",
            "-e",
            &variable,
            "--entrypoint",
            "sh",
            "postgres:15",
        ];
        host.skep(&[&run[..], &["-c", LOAD]].concat()).ok();
        let home = || skep(host, "service ps -f desired-state=running --format {{.Node}} ledger_db");
        let before = home();
        let moved = downtime(host, "volume move ledger_db");
        assert_ne!(home(), before);
        if scale.is_some() {
            let restarted = downtime(host, "service update -q --force ledger_db");
            assert!(moved <= restarted + 3.0, "a move: {moved} s, a restart: {restarted} s");
        }
        skep(host, "kill load");
        let stored = sql(host, "select number from confirmed");
        let stored: std::collections::BTreeSet<u64> =
            stored.lines().map(|row| row.parse().unwrap()).collect();
        assert!(confirmed(host).iter().all(|(row, _)| stored.contains(row)));
        let sums =
            "select (select sum(abalance) from pgbench_accounts) = (select sum(delta) from pgbench_history)";
        assert_eq!(sql(host, sums), "t");
    }

    /// The commands are those of docs/database.md.
    #[test]
    fn a_dump_is_streamed_back_into_the_database() {
        let (cluster, directory) = (Cluster::new(1, 0), tempfile::tempdir().unwrap());
        let (host, path) = (cluster.host(0), directory.path().display());
        host.import_packaged(&POSTGRES, "postgres:15");
        let file = "name: ledger\nservices:\n  db: {image: 'postgres:15', ports: ['5432:5432'], \
                    environment: [POSTGRES_PASSWORD_FILE=/password, PGPASSWORD=change-me], \
                    volumes: ['db:/var/lib/postgresql/data', './password:/password:ro']}\n\
                    volumes:\n  db: {x-skep: {backup: {command: pg_dump -U postgres -Fc -Z0 postgres}}}\n";
        std::fs::write(format!("{path}/compose.yml"), file).unwrap();
        std::fs::write(format!("{path}/password"), "change-me").unwrap();
        skep(host, &format!("up {path}"));
        sql(host, "create table rows as select generate_series(1, 100000)");
        skep(host, &format!("backup target add {path}/backups"));
        skep(host, "backup now");
        let ids = skep(host, "backup ls -q ledger_db");
        sql(host, "truncate rows");

        let mut cat = host
            .command()
            .args(["backup", "cat", ids.lines().last().unwrap()])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let load =
            "exec -iT ledger_db pg_restore -U postgres --clean --if-exists --single-transaction -d postgres";
        let loaded = host.command().args(load.split(' ')).stdin(cat.stdout.take().unwrap()).output().unwrap();
        assert!(cat.wait().unwrap().success() && loaded.status.success(), "{loaded:?}");
        assert_eq!(sql(host, "select count(*) from rows"), "100000");

        // The database starts empty, and is dumped before anybody has loaded it.
        skep(host, "down ledger");
        skep(host, "volume rm ledger_db");
        skep(host, &format!("up {path}"));
        sql(host, "select 1");
        skep(host, "backup now");
        let advice = host.skep(&["volume", "restore", "ledger_db"]).failed();
        assert!(advice.contains(&format!("you want {:.8}", ids.lines().last().unwrap())), "{advice}");
    }

    #[test]
    fn the_bucket_and_the_key_bring_everything_back() {
        let mut cluster = deployed(2);
        let bucket = Bucket::start(cluster.switch());
        let key = Bucket::skep(cluster.host(0), "", &["backup", "target", "add", Bucket::URL]).ok();
        let rows = |host: &Host| {
            sql(host, "select count(*) from entries having count(*) > 0").parse::<u64>().unwrap_or(0)
        };
        eventually(|| if rows(cluster.host(0)) > 0 { Ok(()) } else { Err("no rows".into()) });
        let (count, first) = (rows(cluster.host(0)), sql(cluster.host(0), "select min(at) from entries"));
        skep(cluster.host(0), "backup now");
        cluster.each_at_once(Host::kill_everything);
        (0..2).for_each(|number| cluster.set_cut(number, true));

        let new = cluster.add_host();
        let host = cluster.host(new);
        let restore = ["swarm", "restore", "--from", Bucket::URL];
        let said = Bucket::skep(host, key.trim(), &restore).ok();
        assert!(
            said.contains("ledger_db: restored on host2")
                && said.contains("skep backup target resume default"),
            "{said}"
        );
        eventually(|| {
            Some(host.skep(&["why", "ledger"]).out)
                .filter(|why| !why.contains("is ok: 2 of 2"))
                .map_or(Ok(()), Err)
        });
        // For the client only: the services run without it.
        host.import_packaged(&POSTGRES, "postgres:15");
        assert_eq!(sql(host, "select min(at) from entries"), first);
        let restored = rows(host);
        assert!(restored >= count, "{restored} of {count} rows");
        eventually(|| if rows(host) > restored { Ok(()) } else { Err("the clerk does not write".into()) });
        assert!(host.skep(&["backup", "now", "ledger_db"]).failed().contains("paused"));
        let saved = skep(host, "backup ls -q ledger_db");
        assert!(host.skep(&["backup", "rm", saved.lines().last().unwrap()]).failed().contains("paused"));
        let listed = bucket.restic(key.trim(), "swarm", &host.path(""), &["ls", "latest"]).ok();
        assert!(listed.contains("/swarm/state"), "{listed}");
    }
}
