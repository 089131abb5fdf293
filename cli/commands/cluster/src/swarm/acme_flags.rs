//! Parses `--acme-dns` and `--acme-eab`. Their secrets come from files, so that no list of processes shows them.

use skep_client::Failure;
use skep_rest::{DnsProviderSettings, ExternalAccountSettings};
use skep_terminal::flag_fields::{needed, pair, split};
use skep_terminal::flag_values::some_time;

/// A setting, and the file that has its secret.
#[derive(Clone, Debug, Default)]
pub(super) struct WithSecret<T> {
    setting: T,
    file: Option<String>,
}

/// An empty text gives one without a provider.
pub(super) fn dns(text: &str) -> Result<WithSecret<DnsProviderSettings>, String> {
    let parsed = parse(text, |own: &mut DnsProviderSettings, key, value| {
        match key {
            "provider" => own.provider = value.into(),
            "domain" => own.domains.push(value.trim_end_matches('.').to_ascii_lowercase()),
            "server" | "url" => own.server = value.into(),
            "key" | "user" => own.key = value.into(),
            "algorithm" => own.algorithm = value.trim_end_matches('.').to_ascii_lowercase(),
            "resolver" => own.resolver = value.into(),
            "wait" => own.wait = Some(u64::try_from(some_time(value)?.as_nanos()).unwrap_or(u64::MAX)),
            _ => {
                return Err(format!(
                    "'{key}' is not a field: use provider, domain, server, url, key, user, algorithm, secret-file, resolver or wait"
                ));
            }
        }
        Ok(())
    })?;
    if parsed.setting.provider.is_empty() && !text.is_empty() {
        return Err("add provider=rfc2136, provider=cloudflare or provider=hook".into());
    }
    Ok(parsed)
}

pub(super) fn eab(text: &str) -> Result<WithSecret<ExternalAccountSettings>, String> {
    parse(text, |own: &mut ExternalAccountSettings, key, value| {
        own.key = value.into();
        if key == "key" { Ok(()) } else { Err(format!("'{key}' is not a field: use key and secret-file")) }
    })
}

fn parse<T: Default>(
    text: &str,
    set: impl Fn(&mut T, &str, &str) -> Result<(), String>,
) -> Result<WithSecret<T>, String> {
    let (mut parsed, mut seen) = (WithSecret::default(), Vec::new());
    for field in split(text)?.iter().filter(|field| !field.is_empty()) {
        let (key, value) = pair(field);
        let value = needed(&key, value)?;
        if key != "domain" && seen.contains(&key) {
            return Err(format!("{key} is given twice"));
        } else if key == "secret-file" {
            parsed.file = Some(value.to_owned());
        } else {
            set(&mut parsed.setting, &key, value)?;
        }
        seen.push(key);
    }
    Ok(parsed)
}

impl<T> WithSecret<T> {
    /// The setting, with the content of the file in this field of it.
    pub(super) fn read(mut self, field: fn(&mut T) -> &mut String) -> Result<T, Failure> {
        if let Some(file) = self.file {
            let failure =
                |reason: &dyn std::fmt::Display| Failure::operation(format!("cannot read {file}"), reason);
            let text = if file == "-" {
                std::io::read_to_string(std::io::stdin())
            } else {
                std::fs::read_to_string(&file)
            };
            let text = text.map_err(|error| failure(&error))?;
            if text.trim().is_empty() {
                return Err(failure(&"it is empty"));
            }
            text.trim().clone_into(field(&mut self.setting));
        }
        Ok(self.setting)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_read_and_others_refused() {
        let parsed =
            dns("provider=hook,domain=A.example.,domain=*.a.example,url=http://b/c,wait=5m,secret-file=f")
                .unwrap();
        assert_eq!(parsed.setting.domains, ["a.example", "*.a.example"]);
        assert_eq!((parsed.setting.wait, parsed.file), (Some(300_000_000_000), Some("f".into())));
        for (text, reason) in [
            ("provider=hook,secret=x", "secret-file"),
            ("domain=a.example", "provider="),
            ("provider=hook,key=a,key=b", "twice"),
            ("cloudflare", "needs a value"),
        ] {
            assert!(dns(text).unwrap_err().contains(reason), "{text}");
        }
        assert_eq!(eab("").unwrap().setting, ExternalAccountSettings::default());
    }
}
