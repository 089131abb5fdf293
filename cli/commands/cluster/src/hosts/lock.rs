//! Lets one command at a time take nodes down, since two could cost the quorum.
//!
//! The lock is a config. Its label `holder` names the command. Another one adds the
//! label `asked`, which the holder removes. If that stays, the holder has died and its lock is taken over. So no clocks are
//! compared, and a lock that nobody asks for costs no writes.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::pending;
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine};
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::{ContentCreated, ContentObject, ContentSpec};
use skep_terminal::output;
use tokio::time::sleep;

use super::{Member, Members, patiently, refuse};

const NAME: &str = "skep-maintenance";
const CONTENT: &str = "The lock of \"skep swarm upgrade\" and \"skep node reboot\".\n";
const HOLDER: &str = "holder";
const ASKED: &str = "asked";
const POLL_PERIOD: Duration = Duration::from_secs(1);
/// A holder that has not answered for so long is dead. By then, the managers also know of the last thing that it began.
const SILENCE: Duration = Duration::from_secs(15);

#[derive(Debug)]
pub(crate) struct Lock<'a> {
    members: &'a Members,
    /// Describes this command to others, and differs from theirs.
    own: String,
    away: Cell<Option<&'a Member>>,
}

enum Attempt {
    Taken,
    Waiting,
    HeldBy(String),
}

impl<'a> Lock<'a> {
    /// Does the work under the lock. If that is lost, the work ends as if it had been interrupted.
    pub(crate) async fn around(
        members: &'a Members,
        command: &str,
        work: impl AsyncFnOnce(&Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let (system, now) = (rustix::system::uname(), jiff::Timestamp::now());
        let (computer, process) = (system.nodename().to_string_lossy(), std::process::id());
        let own = format!("skep {command} (process {process} on {computer}, since {now:.0})");
        let lock = Self { members, own, away: Cell::new(None) };
        lock.take().await?;
        let checked = async {
            members.check_unchanged().await?;
            work(&lock).await
        };
        let outcome = tokio::select! {
            outcome = Box::pin(checked) => outcome,
            () = lock.until_lost() => return Err(Failure::Invalid(format!(
                "Stopped: another command has taken over, or the config {NAME} was removed."
            ))),
        };
        if let Err(reason) = patiently(async || lock.release().await).await {
            output::warning(&format!(
                "Warning: the config {NAME} stays until the next such command: {reason}"
            ));
        }
        outcome
    }

    /// Comes right before a node is taken down: this computer may have been asleep.
    pub(crate) async fn confirm(&self) -> Result<(), Failure> {
        match patiently(async || self.answer().await).await {
            Ok(true) => Ok(()),
            // `around` ends the work.
            Ok(false) => pending().await,
            Err(reason) => Err(Failure::operation(format!("cannot check the config {NAME}"), reason)),
        }
    }

    /// Keeps the lock from asking a host that is down. Firewalls ban those who try too often.
    pub(crate) fn avoid(&self, member: Option<&'a Member>) {
        self.away.set(member);
    }

    async fn take(&self) -> Result<(), Failure> {
        let mut asked = None;
        loop {
            let attempt = patiently(async || {
                // Without a manager, the holder cannot answer either.
                self.attempt(&mut asked).await.inspect_err(|_| asked = asked.map(|_| Instant::now()))
            });
            match attempt
                .await
                .map_err(|reason| refuse(&[format!("Cannot write the config {NAME}: {reason}")]))?
            {
                Attempt::Taken => return Ok(()),
                Attempt::Waiting => sleep(POLL_PERIOD).await,
                Attempt::HeldBy(holder) => {
                    return Err(refuse(&[format!(
                        "{holder} is at work on this swarm. Wait for it, or end it."
                    )]));
                }
            }
        }
    }

    async fn attempt(&self, asked: &mut Option<Instant>) -> Result<Attempt, Failure> {
        let (manager, config) = self.read().await?;
        let Some(config) = config else {
            let spec = ContentSpec { data: Some(BASE64_STANDARD.encode(CONTENT)), ..spec(&self.own, None) };
            let _: ContentCreated = manager.post("/configs/create", &spec).await?;
            return Ok(Attempt::Taken);
        };
        let holder =
            label(&config, HOLDER).ok_or_else(|| Failure::Invalid("it has another use: rename it".into()))?;
        if holder == self.own {
            return Ok(Attempt::Taken);
        }
        if label(&config, ASKED) != Some(&self.own) {
            if asked.is_some() {
                return Ok(Attempt::HeldBy(holder.to_owned()));
            }
            write(manager, &config, &spec(holder, Some(&self.own))).await?;
            output::warning(&format!("Waiting up to {} s for an answer from {holder}", SILENCE.as_secs()));
        }
        if asked.get_or_insert_with(Instant::now).elapsed() < SILENCE {
            return Ok(Attempt::Waiting);
        }
        write(manager, &config, &spec(&self.own, None)).await.map(|()| Attempt::Taken)
    }

    async fn until_lost(&self) {
        while !matches!(self.answer().await, Ok(false)) {
            sleep(POLL_PERIOD).await;
        }
    }

    /// Answers whoever has asked. Returns whether the lock is still ours.
    async fn answer(&self) -> Result<bool, Failure> {
        let Some((manager, config)) = self.read_own().await? else { return Ok(false) };
        if label(&config, ASKED).is_some() {
            write(manager, &config, &spec(&self.own, None)).await?;
        }
        Ok(true)
    }

    async fn release(&self) -> Result<(), Failure> {
        let Some((manager, config)) = self.read_own().await? else { return Ok(()) };
        manager.delete::<Nothing>(&format!("/configs/{}", config.id)).await.map(drop)
    }

    async fn read_own(&self) -> Result<Option<(&'a Client, ContentObject)>, Failure> {
        let (manager, config) = self.read().await?;
        Ok(config.filter(|config| label(config, HOLDER) == Some(&self.own)).map(|config| (manager, config)))
    }

    async fn read(&self) -> Result<(&'a Client, Option<ContentObject>), Failure> {
        let query = Query::new("/configs").with("filters", format!(r#"{{"name":["{NAME}"]}}"#));
        let (manager, found) =
            self.members.ask::<Vec<ContentObject>>(query.as_str(), self.away.get()).await?;
        Ok((manager, found.into_iter().find(|config| config.spec.name == NAME)))
    }
}

fn label<'a>(config: &'a ContentObject, key: &str) -> Option<&'a str> {
    config.spec.labels.as_ref()?.get(key).map(String::as_str)
}

fn spec(holder: &str, asked: Option<&str>) -> ContentSpec {
    let labels = [(HOLDER, holder)].into_iter().chain(asked.map(|by| (ASKED, by)));
    let labels: BTreeMap<_, _> = labels.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    ContentSpec { name: NAME.to_owned(), labels: Some(labels), ..ContentSpec::default() }
}

/// Fails if the config has changed since it was read.
async fn write(manager: &Client, config: &ContentObject, spec: &ContentSpec) -> Result<(), Failure> {
    let query = Query::new(format!("/configs/{}/update", config.id))
        .with("version", config.version.index.to_string());
    manager.post::<Nothing>(query.as_str(), spec).await.map(drop)
}
