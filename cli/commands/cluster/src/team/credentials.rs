//! What users and tokens have in common.

use std::time::Duration;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use skep_client::{Client, Failure, Nothing, Query, with_port};
use skep_model::{Rights, Role};
use skep_rest::{Credential, CredentialCreate, WhoAmI};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, ago, natural};

use super::reach::Reach;

#[derive(Args, Debug)]
pub struct RightsFlags {
    /// What it may do; each role includes the ones before it.
    #[arg(long, value_parser = PossibleValuesParser::new(Role::ALL.map(Role::word)).try_map(|word| word.parse::<Role>()))]
    role: Role,
    /// Limit it to this stack, or to those that begin like 'shop*'. Can be repeated [default: all stacks].
    #[arg(long = "stack", value_name = "NAME", value_delimiter = ',')]
    stacks: Vec<String>,
    /// Time after which it stops working, such as 12h or 90d [default: never].
    #[arg(long, value_name = "DURATION", value_parser = lifetime)]
    expires: Option<Duration>,
    /// Address at which clients reach a manager. Can be repeated [default: the managers' advertised addresses, and those
    /// at which this computer reaches them].
    #[arg(long = "address", value_name = "HOST[:PORT]", value_delimiter = ',')]
    addresses: Vec<String>,
}

impl RightsFlags {
    /// Returns it with a sentence that says what it is good for. `noun` is `user` or `token`.
    pub(super) async fn create(
        self,
        client: &Client,
        noun: &str,
        name: String,
    ) -> Result<(Credential, String), Failure> {
        let reach =
            Reach::check(client, self.addresses.iter().map(|address| with_port(address)).collect()).await;
        let request = CredentialCreate {
            name,
            role: self.role.to_string(),
            stacks: self.stacks.clone(),
            expires_in: self.expires.map(|time| time.as_secs()),
            uses: None,
            addresses: reach.addresses,
        };
        let made: Credential = client.post(&format!("/{noun}s"), &request).await?;
        reach.obstacles.iter().for_each(|obstacle| output::warning(&format!("WARNING: {obstacle}")));
        let rights = Rights { role: self.role, stacks: self.stacks };
        let root = if rights.is_root() { ", which is root on every node" } else { "" };
        let said = format!("Created {noun} {} with {rights}{root}.", made.name);
        Ok((made, said))
    }
}

/// A duration that may also be in days, weeks, or years of 365 days.
pub(crate) fn lifetime(text: &str) -> Result<Duration, String> {
    const LONGEST: Duration = Duration::from_hours(100 * 365 * 24);
    let in_units = |(unit, hours): (char, u64)| {
        Some(Duration::from_hours(u64::from(text.strip_suffix(unit)?.parse::<u16>().ok()?) * hours))
    };
    let time = [('d', 24), ('w', 7 * 24), ('y', 365 * 24)]
        .into_iter()
        .find_map(in_units)
        .or_else(|| skep_model::units::parse_duration(text).ok());
    time.filter(|time| (Duration::from_secs(1)..=LONGEST).contains(time))
        .ok_or_else(|| "use a time from 1s to 100 years, such as 30m, 12h, 90d, 4w or 1y".into())
}

/// `2027-03-26 20:47 UTC`, or `never`.
pub(super) fn expiry(time: &str) -> String {
    time.get(..16).map_or_else(|| "never".into(), |start| format!("{} UTC", start.replace('T', " ")))
}

pub(super) async fn list(client: &Client, noun: &str, listing: &ListingFlags) -> Result<(), Failure> {
    let mut all: Vec<Credential> = client.get(&format!("/{noun}s")).await?;
    all.sort_by(|one, other| natural(&one.name, &other.name));
    let columns = &[
        ("NAME", "Name"),
        ("ROLE", "Role"),
        ("STACKS", "Stacks"),
        ("STATUS", "Status"),
        ("EXPIRES", "Expires"),
        ("CREATED", "CreatedSince"),
        ("BY", "CreatedBy"),
        ("LAST USED", "LastUsed"),
    ];
    Listing { columns, rows: all.into_iter().map(row).collect(), identity: "Name" }.print(listing)
}

fn row(it: Credential) -> Row {
    let stacks = if it.stacks.is_empty() && !it.role.starts_with("join") {
        "(all)".into()
    } else {
        it.stacks.join(", ")
    };
    let left = it
        .uses_left
        .filter(|_| it.state == "active")
        .map(|left| format!(", uses left: {left}"))
        .unwrap_or_default();
    vec![
        ("Name", it.name),
        ("Role", it.role),
        ("Stacks", stacks),
        ("Status", it.state + &left),
        ("Expires", expiry(&it.expires_at)),
        ("ExpiresAt", it.expires_at),
        ("CreatedSince", ago(&it.created_at)),
        ("CreatedAt", it.created_at),
        ("CreatedBy", it.created_by),
        ("LastUsed", if it.last_used_at.is_empty() { "-".into() } else { ago(&it.last_used_at) }),
        ("LastUsedAt", it.last_used_at),
    ]
}

pub(super) async fn remove(client: &Client, noun: &str, names: &[String]) -> Result<(), Failure> {
    let remove = async |name: &String| {
        // Read first, since callers may remove themselves. The removal does not depend on it.
        let mut issued = Vec::new();
        for kind in ["user", "token"] {
            let all: Vec<Credential> = client.get(&format!("/{kind}s")).await.unwrap_or_default();
            issued.extend(all.into_iter().filter(|it| it.created_by == *name).map(|it| (kind, it)));
        }
        let _: Nothing = client.delete(&format!("/{noun}s/{}", Query::segment(name))).await?;
        for (kind, Credential { name: other, role, state, .. }) in issued {
            match state.as_str() {
                "invited" => {
                    output::warning(&format!("Cancelled the invitation that {name} made for {other}."))
                }
                "active" => output::warning(&format!(
                    "WARNING: {name} created {kind} {other} ({role}), which still works. To remove it: skep {kind} rm {other}"
                )),
                _ => {}
            }
        }
        output::line(name)
    };
    skep_terminal::each(names, remove).await
}

/// `skep user whoami`.
pub(crate) async fn whoami(client: &Client) -> Result<(), Failure> {
    let WhoAmI { name, role, stacks, expires_at, .. } = client.get("/whoami").await?;
    let stacks = if stacks.is_empty() { "(all)".into() } else { stacks.join(", ") };
    let daemon = if client.is_swarm() { client.manager() } else { client.host_in_use().to_owned() };
    output::line(format!(
        "Name:     {name}\nRole:     {role}\nStacks:   {stacks}\nExpires:  {}\nDaemon:   {daemon}",
        expiry(&expires_at)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lifetime_may_be_in_days() {
        assert_eq!(
            ["90d", "1w", "1y", "1h30m"].map(|text| lifetime(text).unwrap().as_secs()),
            [7_776_000, 604_800, 31_536_000, 5_400]
        );
        for bad in ["", "90", "0d", "-1d", "1ms", "99999d", "d"] {
            assert!(lifetime(bad).is_err(), "{bad}");
        }
    }
}
