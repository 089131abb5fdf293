//! `skep alert silence`.

use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::units::{human_duration, parse_age};
use skep_rest::SilenceCreate;
use skep_terminal::output;

/// Hold back new alerts for a while. Problems that are still there afterwards are sent then.
#[derive(Debug, Args)]
pub(crate) struct Silence {
    /// For how long, such as 30m, 2h or 7d.
    #[arg(long = "for", value_name = "DURATION", default_value = "1h", value_parser = length)]
    length: Duration,
    /// End the silence now.
    #[arg(long, conflicts_with = "length")]
    end: bool,
    /// A node, stack, service, volume or route; everything if none is given.
    name: Option<String>,
}

impl Silence {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let seconds = if self.end { 0 } else { self.length.as_secs() };
        let body = SilenceCreate { place: self.name.unwrap_or_default(), seconds };
        let skep_rest::Silence { place, .. } = client.post("/alerts/silences", &body).await?;
        let what = subject(&place);
        output::line(match self.end {
            true => format!("{what} are no longer silenced."),
            false => format!("{what} are silenced for {}.", human_duration(self.length).to_lowercase()),
        })
    }
}

/// The beginning of a sentence about the silence of this place.
pub(super) fn subject(place: &str) -> String {
    if place.is_empty() { "All alerts".into() } else { format!("Alerts about {}", output::one_line(place)) }
}

fn length(text: &str) -> Result<Duration, String> {
    let length = parse_age(text).filter(|length| length.as_secs() > 0);
    length.ok_or_else(|| "expected a duration such as 30m, 2h or 7d".into())
}
