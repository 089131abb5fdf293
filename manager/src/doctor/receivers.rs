//! Finds receivers of alerts that fail.

use skep_model::{Check, Finding, Receiver};
use skep_store::View;

pub(super) fn findings(view: &View) -> Vec<Finding> {
    let Some(alerting) = view.alerting() else { return Vec::new() };
    let finding = |receiver: &Receiver| {
        let (name, delivery) = (&receiver.name, alerting.history.delivery(receiver)?);
        let finding = Finding::warning(Check::Managers, format!("the receiver {name} misses messages"))
            .cause(&delivery.error)
            .fix(format!(
                "the leader tries again by itself; if the URL is wrong, run \"skep alert add --name {name} URL\""
            ));
        (!delivery.error.is_empty()).then(|| finding.at(name).about("receiver"))
    };
    alerting.receivers.iter().filter_map(finding).collect()
}
