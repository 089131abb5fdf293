//! Tests the delivery of alerts, on simulated time.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_model::{
    AlertHistory, Alerting, Change, Channel, Check, ClusterId, Finding, Notice, Receiver, Timestamp,
};
use skep_plan::alerts::Survey;
use skep_runtime::{Env, Random, SteeredClock, Task};
use skep_store::Store;

use super::rounds::Lookout;
use super::{Courier, Rounds};
use crate::objects_test::write;

/// A swarm with one problem, and its receivers. The one named `slow` fails after 15 s while it is down.
#[derive(Debug)]
struct Outside {
    env: Env,
    is_disk_full: bool,
    is_slow_down: Mutex<bool>,
    surveys: Mutex<u32>,
    saved: Mutex<AlertHistory>,
    /// The receiver and the message's id.
    attempts: Mutex<Vec<(String, String)>>,
}

#[boxed_async]
impl Lookout for Outside {
    async fn survey(&self) -> Survey {
        *self.surveys.lock() += 1;
        Survey { findings: vec![Finding::fault(Check::DiskSpace, "full").at("one")], ..Survey::default() }
    }

    async fn load(&self, _: &Alerting) -> AlertHistory {
        self.saved.lock().clone()
    }

    async fn save(&self, _: &Alerting, history: AlertHistory) -> Result<(), String> {
        if self.is_disk_full {
            std::future::pending::<()>().await;
        }
        *self.saved.lock() = history;
        Ok(())
    }

    fn sends_heartbeats(&self) -> bool {
        true
    }
}

#[boxed_async]
impl Courier for Outside {
    async fn send(&self, receiver: &Receiver, notice: &Notice) -> Result<(), skep_model::SendFailure> {
        self.attempts.lock().push((receiver.name.clone(), notice.id.clone()));
        if receiver.name == "slow" && *self.is_slow_down.lock() {
            self.env.sleep(Duration::from_secs(15)).await;
            return Err("no answer".to_owned().into());
        }
        Ok(())
    }
}

impl Outside {
    fn new(is_disk_full: bool) -> Arc<Self> {
        let clock = SteeredClock::starting_at(Timestamp::from_nanos(1 << 60));
        let env = Env::new(Arc::new(clock), Random::seeded(1));
        let (surveys, saved, attempts) = Default::default();
        Arc::new(Self { env, is_disk_full, is_slow_down: true.into(), surveys, saved, attempts })
    }

    fn lead(self: &Arc<Self>, names: &[&str]) -> Task<()> {
        let receiver = |(id, name): (u64, &&str)| {
            let channel = if *name == "beat" { Channel::Heartbeat } else { Channel::Webhook };
            Receiver { id, name: (*name).into(), channel, ..Receiver::default() }
        };
        let (store, receivers) = (Arc::new(Store::default()), (1..).zip(names).map(receiver).collect());
        write(
            &store,
            vec![Change::Create(Alerting { receivers, ..Alerting::new(ClusterId::new(1)) }.into())],
        );
        let rounds = Rounds { env: self.env.clone(), store, courier: self.clone(), lookout: self.clone() };
        self.env.spawn("rounds", rounds.run())
    }

    /// The ids of all attempts to reach this receiver, after so many more seconds.
    async fn after(&self, seconds: u64, name: &str) -> Vec<String> {
        self.env.sleep(Duration::from_secs(seconds)).await;
        self.attempts.lock().iter().filter(|it| it.0 == name).map(|it| it.1.clone()).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_is_down_delays_no_other_and_is_tried_until_it_answers() {
    let outside = Outside::new(false);
    let leader = outside.lead(&["slow", "good", "beat"]);
    assert_eq!(outside.after(31, "good").await.len(), 1);
    assert_eq!(outside.after(3560, "beat").await.len(), 60);
    let tried = outside.after(0, "slow").await;
    assert!((12..40).contains(&tried.len()) && tried.iter().all(|id| *id == tried[0]), "{tried:?}");
    assert_eq!(outside.saved.lock().deliveries[0].error, "no answer");

    drop(leader);
    *outside.is_slow_down.lock() = false;
    let _next = outside.lead(&["slow", "good"]);
    assert_eq!(outside.after(600, "slow").await.len(), tried.len() + 1);
    assert_eq!(outside.after(0, "good").await.len(), 1);
    assert_eq!(outside.saved.lock().deliveries[0].error, "");
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_cannot_write_still_sends_once() {
    let outside = Outside::new(true);
    let _leader = outside.lead(&["good"]);
    assert_eq!(outside.after(35, "good").await.len(), 1);
    assert_eq!(outside.after(600, "good").await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn without_receivers_nothing_is_surveyed() {
    let outside = Outside::new(false);
    let _leader = outside.lead(&[]);
    outside.after(600, "").await;
    assert_eq!(*outside.surveys.lock(), 0);
}
