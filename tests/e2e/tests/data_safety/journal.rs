//! A service that writes numbered rows to its volume, and tells the test which ones are confirmed.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;
use skep_harness::{Cluster, Host, Ran, until};
use tempfile::TempDir;

/// All hosts share `/witness`. Each row is written there after it is in the volume, with the task and the time.
const WRITER: &str = r#"
trap 'sleep 0.3; exit' TERM
row=$(busybox tail -n 1 /data/rows 2> /dev/null)
while true; do
  row=$((row + 1))
  echo $row >> /data/rows && echo "$row $(busybox hostname) $(busybox cut -d' ' -f1 /proc/uptime)" >> /witness/confirmed
  sleep 0.1
done
"#;

pub(super) struct Journal {
    pub(super) cluster: Cluster,
    witness: TempDir,
}

/// A row that the service has confirmed.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) number: u64,
    pub(super) task: String,
    pub(super) seconds: f64,
}

impl Journal {
    /// Deploys the stack `shop` with the service `db` on this host. `policy` is the `x-skep` of its volume `shop_data`.
    pub(super) fn start(mut cluster: Cluster, first: u8, policy: &str) -> Self {
        cluster.each_at_once(|host| host.import_busybox("bb:1"));
        let own = Self { cluster, witness: tempfile::tempdir().unwrap() };
        fs::write(own.witness.path().join("writer"), WRITER).unwrap();
        let others = || (0..own.cluster.len()).filter(|number| *number != first);
        others().for_each(|number| {
            drop(own.skep(&format!("node update --availability pause host{number}")).ok())
        });
        own.deploy(policy);
        others().for_each(|number| {
            drop(own.skep(&format!("node update --availability active host{number}")).ok())
        });
        until("the volume is reported", || {
            own.skep("volume ls --swarm -q").ok().contains("shop_data").then_some(())
        });
        until("its node has it", || own.node(first)["Description"]["Volumes"].as_array().map(drop));
        own.until_writing();
        own
    }

    pub(super) fn deploy(&self, policy: &str) {
        let witness = self.witness.path().display();
        let file = format!(
            "services:\n  db:\n    image: bb:1\n    command: [sh, /witness/writer]\n    \
             deploy: {{restart_policy: {{delay: 100ms}}, labels: {{skep.disposable: /witness}}}}\n    \
             healthcheck: {{test: [CMD, 'true'], interval: 200ms}}\n    volumes: ['data:/data', '{witness}:/witness']\n\
             volumes:\n  data: {{x-skep: {{{policy}}}}}\n"
        );
        fs::write(format!("{witness}/compose.yml"), file).unwrap();
        self.skep(&format!(
            "stack deploy --detach=false --resolve-image never -c {witness}/compose.yml shop"
        ))
        .ok();
    }

    /// Runs a command on the first host.
    pub(super) fn skep(&self, line: &str) -> Ran {
        on(self.cluster.host(0), line)
    }

    fn node(&self, number: u8) -> Value {
        self.cluster.api(0).get(&format!("/nodes/host{number}")).unwrap()
    }

    /// The entry of the volume in the list of the swarm's volumes, as a manager has it.
    pub(super) fn volume(&self, asked: u8) -> Option<Value> {
        let all = self.cluster.api(asked).get("/swarm/volumes").ok()?;
        all.as_array()?.iter().find(|own| own["Name"] == "shop_data" && own["InUse"] == true).cloned()
    }

    /// The host with the data.
    pub(super) fn home(&self) -> u8 {
        let volume = until("a manager answers", || self.volume(0));
        volume["Hostname"].as_str().unwrap().trim_start_matches("host").parse().unwrap()
    }

    pub(super) fn confirmed(&self) -> Vec<Row> {
        let text = fs::read_to_string(self.witness.path().join("confirmed")).unwrap_or_default();
        let row = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
            [number, task, seconds] => {
                Some(Row { number: number.parse().ok()?, task: task.into(), seconds: seconds.parse().ok()? })
            }
            _ => None,
        };
        text.lines().filter_map(row).collect()
    }

    pub(super) fn until_writing(&self) {
        let before = self.confirmed().len();
        until("the service writes", || (self.confirmed().len() > before + 2).then_some(()));
    }

    /// The number of tasks that have written.
    pub(super) fn tasks(&self) -> usize {
        self.confirmed().into_iter().map(|row| row.task).collect::<BTreeSet<_>>().len()
    }

    /// The rows in a volume of a host.
    pub(super) fn rows(&self, host: u8, volume: &str) -> Vec<u64> {
        let path = self.cluster.host(host).path(&format!("data/volumes/{volume}/_data/rows"));
        fs::read_to_string(path).unwrap_or_default().lines().filter_map(|row| row.parse().ok()).collect()
    }

    /// The volume that was set aside on a host.
    pub(super) fn kept(&self, host: u8) -> String {
        let list =
            || on(self.cluster.host(host), "volume ls -q -f label=skep.volume.kept-from=shop_data").ok();
        until("the old data is set aside", || list().lines().last().map(str::to_owned))
    }

    /// Checks that each task went on where the last one had stopped, and that the volume has all rows.
    pub(super) fn assert_nothing_lost(&self) {
        self.until_writing();
        let confirmed = self.confirmed();
        assert!(confirmed.windows(2).all(|pair| pair[0].number < pair[1].number), "{confirmed:?}");
        let rows: BTreeSet<u64> = self.rows(self.home(), "shop_data").into_iter().collect();
        assert!(confirmed.iter().all(|row| rows.contains(&row.number)), "{rows:?}");
    }
}

pub(super) fn on(host: &Host, line: &str) -> Ran {
    host.skep(&line.split(' ').collect::<Vec<_>>())
}
