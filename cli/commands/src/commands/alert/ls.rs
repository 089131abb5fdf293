//! `skep alert ls`.

use skep_client::{Client, Failure};
use skep_model::units::human_duration;
use skep_rest::{Alert, Alerts, Receiver};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, age_of, ago, from_now, natural, one_line};

use super::silence::subject;

/// Silences and alerts go to standard error, so that `--format` and `--quiet` give only the receivers.
pub(super) async fn run(client: &Client, listing: &ListingFlags) -> Result<(), Failure> {
    let Alerts { mut receivers, silences, alerts } = client.get("/alerts").await?;
    receivers.sort_by(|one, other| natural(&one.name, &other.name));
    let columns = &[("NAME", "Name"), ("FORMAT", "Format"), ("UNSENT", "Unsent"), ("STATUS", "Status")];
    Listing { columns, rows: receivers.into_iter().map(row).collect(), identity: "Name" }.print(listing)?;
    for silence in silences {
        output::warning(&format!(
            "{} are silenced. The silence ends {}.",
            subject(&silence.place),
            from_now(&silence.until)
        ));
    }
    for Alert { severity, place, failed, began_at, .. } in
        alerts.iter().filter(|alert| alert.ended_at.is_empty())
    {
        let began = ago(began_at).to_lowercase();
        output::warning(&one_line(&format!("{severity:<5}  {place}: {failed} (began {began})")));
    }
    Ok(())
}

fn row(Receiver { name, format, unsent, error, failing_since }: Receiver) -> Row {
    let status = match error.as_str() {
        "" => "active".into(),
        _ => format!("failing for {}: {error}", human_duration(age_of(&failing_since)).to_lowercase()),
    };
    vec![("Name", name), ("Format", format), ("Unsent", unsent.to_string()), ("Status", status)]
}
