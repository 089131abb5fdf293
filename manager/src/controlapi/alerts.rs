//! Adds and removes the receivers of alerts, and silences.

use std::time::Duration;

use skep_model::{
    AlertHistory, Alerting, Change, Channel, Content, Receiver, Silence, Transaction, limits, validate_name,
};
use skep_store::View;

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Adds a receiver. One with this name gets the new URL, and keeps its signing key. Without a name it is called after
    /// its channel, and replaces no other.
    ///
    /// # Errors
    /// If the name is invalid or taken, or there are too many.
    pub async fn put_receiver(
        &self,
        name: &str,
        channel: Channel,
        url: &str,
    ) -> Result<Receiver, ControlError> {
        let new = Receiver {
            id: self.env.random().number(),
            name: if name.is_empty() { channel.word() } else { name }.to_owned(),
            channel,
            url: Content(url.into()),
            signing_key: Content(self.env.random().bytes::<32>().into()),
            added_at: self.env.now(),
        };
        validate_name("name", &new.name)?;
        self.change_alerting(|_, alerting| {
            let is_full = alerting.receivers.len() >= limits::RECEIVERS_MAX;
            let refuse = |text| Err(ControlError::Precondition(text));
            match alerting.receivers.iter_mut().find(|known| known.name == new.name) {
                Some(known) if name.is_empty() && known.url != new.url => refuse(format!(
                    "there is a receiver {0} already: choose another name with --name, or replace it with --name {0}",
                    known.name
                )),
                Some(known) if known.channel != channel => refuse(format!(
                    "the receiver {} has the format {}: give that with --format, or remove the receiver first",
                    known.name,
                    known.channel.word()
                )),
                Some(known) => {
                    known.url = new.url.clone();
                    Ok(known.clone())
                }
                None if is_full => refuse(format!("a swarm has at most {} receivers", limits::RECEIVERS_MAX)),
                None => {
                    alerting.receivers.push(new.clone());
                    Ok(new.clone())
                }
            }
        })
        .await
    }

    /// # Errors
    /// If there is none with this name.
    pub async fn remove_receiver(&self, name: &str) -> Result<(), ControlError> {
        self.change_alerting(|_, alerting| {
            let removed = alerting.receivers.extract_if(.., |receiver| receiver.name == name).next();
            if alerting.receivers.is_empty() {
                alerting.history = AlertHistory::default();
            }
            match removed {
                Some(_) => Ok(()),
                None => Err(ControlError::NotFound(format!("receiver {name} not found"))),
            }
        })
        .await
    }

    /// Holds back new alerts about this place, or all if it is empty, for this long from now. Zero ends the silence.
    ///
    /// # Errors
    /// If the swarm has nothing with that name, there is no such silence to end, or a limit is exceeded.
    pub async fn silence(&self, place: &str, length: Duration) -> Result<Silence, ControlError> {
        if length > limits::SILENCE_MAX {
            let days = limits::SILENCE_MAX.as_secs() / 86_400;
            return Err(ControlError::Precondition(format!("a silence lasts at most {days} days")));
        }
        let now = self.env.now();
        let new = Silence { place: place.into(), until: now.plus(length) };
        self.change_alerting(|view, alerting| {
            alerting.silences.retain(|silence| silence.until > now);
            let ended = alerting.silences.extract_if(.., |silence| silence.place == place).next();
            if length.is_zero() {
                let what = if place.is_empty() { "all alerts" } else { place };
                return ended
                    .ok_or_else(|| ControlError::NotFound(format!("there is no silence for {what}")));
            } else if !covers_anything(view, &new) {
                let text = format!("the swarm has no node, stack, service, volume or route named {place}");
                return Err(ControlError::NotFound(text));
            } else if alerting.silences.len() >= limits::SILENCES_MAX {
                let text = format!("a swarm has at most {} silences", limits::SILENCES_MAX);
                return Err(ControlError::Precondition(text));
            }
            alerting.silences.push(new.clone());
            Ok(new.clone())
        })
        .await
    }

    /// Applies `change` to the swarm's alert settings, which are created on first use.
    async fn change_alerting<T: Send>(
        &self,
        change: impl Fn(&View, &mut Alerting) -> Result<T, ControlError> + Send + Sync,
    ) -> Result<T, ControlError> {
        let decide = |view: &View| {
            let missing = || ControlError::NotFound("the swarm's settings are not available yet".into());
            let cluster = view.cluster().ok_or_else(missing)?;
            let known = view.alerting();
            let mut next = match known {
                Some(known) => Alerting::clone(known),
                None => Alerting::new(cluster.id),
            };
            let outcome = change(view, &mut next)?;
            let changes = match known {
                Some(known) if **known == next => Vec::new(),
                Some(_) => vec![Change::Update(next.into())],
                None => vec![Change::Create(next.into())],
            };
            Ok((Transaction { changes }, outcome))
        };
        self.writer.change(decide).await
    }
}

/// Whether the swarm has anything that the silence applies to. A misspelt name would silence nothing.
fn covers_anything(view: &View, silence: &Silence) -> bool {
    let nodes = view.nodes().map(|node| &node.description.hostname);
    let services = view.services().map(|service| &service.spec.name);
    let routes = view.services().flat_map(|service| &service.spec.routes).map(|route| &route.host);
    let volumes = view.volume_groups().flat_map(|group| &group.volumes).map(|volume| &volume.name);
    let targets = view.backup_targets().map(|target| &target.name);
    let receivers =
        view.alerting().into_iter().flat_map(|alerting| &alerting.receivers).map(|receiver| &receiver.name);
    let mut places = nodes.chain(services).chain(routes).chain(volumes).chain(targets).chain(receivers);
    silence.covers("swarm") || places.any(|place| silence.covers(place))
}
