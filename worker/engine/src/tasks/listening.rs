//! Watches a task's ports: delays its "running" state until clients can reach it, and notes which ports it opens.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{Protocol, TaskMessage};
use skep_network::{Listener, Listeners, NetworkError, namespace_of};
use skep_runtime::{Backoff, Env, Latest};

use super::readiness::{Readiness, Sockets};

/// First wait between two looks at the open ports; it doubles up to the longest.
const LOOK_FIRST: Duration = Duration::from_millis(1);
/// Longest such wait, and so the longest delay before a started server is noticed.
const LOOK_LONGEST: Duration = Duration::from_millis(100);
/// Time between two looks once the task runs, and between two messages before that. Managers store each message.
const REPORT_PERIOD: Duration = Duration::from_secs(1);
/// For how long a running task is watched for ports that it opens late.
const FOLLOW_TIME: Duration = Duration::from_secs(600);
/// How long the keeper may take to report a process that has ended.
const EXIT_NOTICED: Duration = Duration::from_secs(2);

/// The ports that a task has opened to clients.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct OpenPorts {
    pub(super) all: BTreeSet<u16>,
    /// The one for routes that name none.
    pub(super) http: Option<u16>,
}

pub(super) struct PortWatch<'a> {
    pub(super) env: &'a Env,
    pub(super) readiness: Readiness,
    /// A process in the task's network namespace.
    pub(super) pid: i32,
    /// How long the task has already had to open its ports.
    pub(super) waited: Duration,
    pub(super) open: &'a Latest<OpenPorts>,
    pub(super) progress: &'a Latest<TaskMessage>,
}

/// Looks at the sockets of one namespace again and again.
struct Scanner {
    listeners: Listeners,
    began: Duration,
    /// The largest number of sockets so far, and the uptime at which it was reached.
    peak: (usize, Duration),
}

impl PortWatch<'_> {
    /// Waits until clients can reach the task.
    pub(super) async fn until_ready(&self) {
        if let Err(error) = self.until_listening().await {
            // If the process is gone, the caller stops waiting meanwhile. Otherwise the kernel does not tell.
            self.env.sleep(EXIT_NOTICED).await;
            tracing::warn!(%error, "cannot see whether a task listens, so it counts as running");
            let Readiness { exposed, spec, .. } = &self.readiness;
            let http = exposed.first().copied().filter(|_| exposed.len() == 1 && spec.needs_http_port());
            self.open.update(|open| open.http = http);
        }
    }

    /// Notes the ports that a running task opens late, so that its successor is expected to open them too.
    pub(super) async fn follow(&self) -> Result<(), NetworkError> {
        let is_complete = |open: &OpenPorts| {
            open.http.is_some() == self.readiness.spec.needs_http_port()
                && self.readiness.named_ports().all(|port| open.all.contains(&port))
                && (self.readiness.spec.uses_ingress() || !open.all.is_empty())
        };
        if self.open.read(is_complete) {
            return Ok(());
        }
        let mut scanner = self.scanner().await?;
        let mut reported = None;
        loop {
            let sockets = self.look(&mut scanner)?;
            self.note(&sockets);
            let open = self.open.get();
            if reported.as_ref() != Some(&open) {
                let awaited =
                    self.readiness.awaited(&sockets).filter(|_| open.all.is_empty() && !sockets.serves_udp);
                self.progress.set(
                    awaited
                        .map_or(TaskMessage::Started, |awaited| TaskMessage::StartedWithoutPort { awaited }),
                );
            }
            if is_complete(&open) || sockets.waited >= FOLLOW_TIME {
                return Ok(());
            }
            reported = Some(open);
            self.env.sleep(REPORT_PERIOD).await;
        }
    }

    async fn until_listening(&self) -> Result<(), NetworkError> {
        let mut scanner = self.scanner().await?;
        let mut backoff = Backoff::new(LOOK_FIRST, LOOK_LONGEST);
        let mut report_at = REPORT_PERIOD;
        loop {
            let sockets = self.look(&mut scanner)?;
            let awaited = self.readiness.awaited(&sockets);
            let Some(awaited) = awaited.filter(|_| !self.readiness.may_stay_closed(&sockets)) else {
                self.note(&sockets);
                return Ok(());
            };
            let message = TaskMessage::WaitingForPort { awaited };
            if sockets.waited >= report_at && self.progress.read(|last| *last != message) {
                self.progress.set(message);
                report_at = sockets.waited + REPORT_PERIOD;
            }
            self.env.sleep(backoff.next_wait()).await;
        }
    }

    async fn scanner(&self) -> Result<Scanner, NetworkError> {
        let listeners = Listeners::open(namespace_of(self.pid)?).await?;
        let began = self.env.uptime();
        Ok(Scanner { listeners, began, peak: (0, began) })
    }

    fn look(&self, scanner: &mut Scanner) -> Result<Sockets, NetworkError> {
        let tcp = scanner.listeners.tcp()?;
        let udp: BTreeSet<u16> = self.readiness.spec.target_ports(Protocol::Udp).collect();
        let is_published = |Listener { address, .. }: &Listener| {
            udp.contains(&address.port()) && !address.ip().is_loopback()
        };
        let serves_udp =
            !udp.is_empty() && scanner.listeners.udp().is_ok_and(|all| all.iter().any(is_published));
        let now = self.env.uptime();
        let count = tcp.len() + usize::from(serves_udp);
        if count > scanner.peak.0 {
            scanner.peak = (count, now);
        }
        let waited = self.waited + now.saturating_sub(scanner.began);
        Ok(Sockets { tcp, serves_udp, waited, unchanged: now.saturating_sub(scanner.peak.1) })
    }

    fn note(&self, sockets: &Sockets) {
        self.open.update(|open| {
            open.http = open.http.or_else(|| self.readiness.http_port(sockets).ok()?);
            open.all.extend(self.readiness.open_ports(sockets, open.http));
        });
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::super::readiness_test::published;
    use super::*;

    #[tokio::test]
    async fn the_wait_ends_only_with_a_reachable_server() {
        let env = Env::real();
        let (open, progress) = (&Latest::new(OpenPorts::default()), &Latest::new(TaskMessage::None));
        let servers = ["127.0.0.1:0", "0.0.0.0:0"].map(|address| TcpListener::bind(address).unwrap());
        let [local, public] = servers.each_ref().map(|server| server.local_addr().unwrap().port());
        let pid = std::process::id().cast_signed();
        let watch = |port| PortWatch {
            env: &env,
            readiness: published(&[port]),
            pid,
            waited: FOLLOW_TIME,
            open,
            progress,
        };
        let unreachable = watch(local);
        tokio::select! {
            biased;
            () = unreachable.until_ready() => panic!("a server on 127.0.0.1 has counted"),
            (_, message) = progress.changed(1) => assert!(message.to_string().contains("on 127.0.0.1:"), "{message}"),
        }
        watch(local).follow().await.unwrap();
        assert!(
            matches!(progress.get(), TaskMessage::StartedWithoutPort { awaited } if awaited.starts_with("a server on port"))
        );
        assert_eq!(open.get(), OpenPorts::default());
        watch(public).until_ready().await;
        assert_eq!(open.get().all, [public].into());
    }
}
