//! Which requests a router's rule matches, as far as host, path and client tell.

use regex_lite::Regex;
use serde_json::Value;
use skep_model::{address_range, host_matches};

use super::expression::Expression;
use super::guards::common_ranges;

#[derive(Debug)]
pub(super) struct Rule {
    expression: Expression<Matcher>,
    /// Why Traefik may refuse the rule.
    pub(super) fault: Option<String>,
}

#[derive(Debug)]
enum Matcher {
    /// A name, or `*.` and a domain.
    Host(String),
    /// With the wildcard that it covers, if it is written like one.
    HostPattern(Regex, Option<String>),
    /// Whether the rule's text has the host's name. It stands for a rule that cannot be parsed.
    Mentions(String),
    Path(String),
    /// Of the text, not of whole segments.
    Prefix(String),
    Client(String),
    /// What routes do not look at, like a method or a header.
    Other,
}

/// How many of the requests for a host and path are matched.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Match {
    Never,
    Sometimes,
    /// Those from these ranges.
    From(Vec<String>),
    Always,
}

impl Rule {
    /// `is_old` for the syntax of version 2.
    pub(super) fn parse(text: &str, is_old: bool) -> Self {
        let mut is_valid = true;
        let parsed = Expression::parse(text, &mut |name, arguments| {
            is_valid &= is_valid_call(name, arguments, is_old);
            let name = name.to_ascii_lowercase();
            Expression::Any(arguments.iter().map(|argument| matcher(&name, argument, is_old)).collect())
        });
        let version = if is_old { 2 } else { 3 };
        let fault =
            (!is_valid || parsed.is_none()).then(|| format!("{text} is no rule of Traefik {version}"));
        let unread = || {
            let text = text.to_ascii_lowercase();
            sometimes(if text.contains("host(") { Matcher::Mentions(text) } else { Matcher::Other })
        };
        Self { expression: parsed.unwrap_or_else(unread), fault }
    }

    /// `host` may be a wildcard, which stands for the names below it that no rule has. No path stands for any.
    pub(super) fn matches(&self, host: &str, path: Option<&str>) -> Match {
        evaluate(&self.expression, &|matcher| {
            let is_met = match (matcher, path) {
                (Matcher::Host(name), _) => name == "*" || host_matches(name, host),
                (Matcher::HostPattern(_, Some(wildcard)), _) if wildcard == host => true,
                (Matcher::HostPattern(pattern, wildcard), _) if host.starts_with('*') => {
                    let is_apart = |domain: &String| !host.contains(domain.trim_start_matches(['*', '.']));
                    if wildcard.as_ref().is_some_and(is_apart) && !pattern.is_match(host) {
                        return Match::Never;
                    }
                    return Match::Sometimes;
                }
                (Matcher::HostPattern(pattern, _), _) => pattern.is_match(host),
                (Matcher::Mentions(text), _) => text.contains(host.trim_start_matches("*.")),
                (Matcher::Path(own), Some(path)) => own == path,
                (Matcher::Prefix(prefix), Some(path)) => path.starts_with(prefix),
                (Matcher::Client(range), _) => return Match::From(vec![range.clone()]),
                _ => return Match::Sometimes,
            };
            if is_met { Match::Always } else { Match::Never }
        })
    }

    /// The names and wildcards in it.
    pub(super) fn hosts(&self) -> impl Iterator<Item = &str> {
        self.expression.calls().into_iter().filter_map(|matcher| match matcher {
            Matcher::Host(name) | Matcher::HostPattern(_, Some(name)) if name != "*" => Some(name.as_str()),
            _ => None,
        })
    }

    /// Whether it may match hosts that [`Self::hosts`] does not cover.
    pub(super) fn has_unnamed_hosts(&self) -> bool {
        self.matches("*.invalid", None) != Match::Never
    }

    /// The paths at which its result may change, each with whether it is compared as a whole.
    pub(super) fn paths(&self) -> impl Iterator<Item = (&str, bool)> {
        self.expression.calls().into_iter().filter_map(|matcher| match matcher {
            Matcher::Path(path) => Some((path.as_str(), true)),
            Matcher::Prefix(path) => Some((path.as_str(), false)),
            _ => None,
        })
    }
}

/// Whether a provider's constraints are known to admit a service with these labels.
pub(super) fn admits(constraints: &str, labels: &Value) -> bool {
    let parsed = Expression::parse(constraints, &mut |name, arguments| {
        let value = arguments.first().and_then(|key| labels[key].as_str()).unwrap_or_default();
        Expression::Call(match (name, arguments) {
            ("Label", [_, wanted]) => Some(value == wanted),
            ("LabelRegex", [_, pattern]) => Regex::new(pattern).ok().map(|it| it.is_match(value)),
            _ => None,
        })
    });
    let result = |call: &Option<bool>| {
        call.map_or(Match::Sometimes, |it| if it { Match::Always } else { Match::Never })
    };
    constraints.is_empty() || parsed.is_some_and(|it| evaluate(&it, &result) == Match::Always)
}

fn evaluate<C>(expression: &Expression<C>, call: &dyn Fn(&C) -> Match) -> Match {
    use Match::{Always, From, Never, Sometimes};
    match expression {
        Expression::Call(it) => call(it),
        Expression::Not(inner) => match evaluate(inner, call) {
            Never => Always,
            Always => Never,
            _ => Sometimes,
        },
        Expression::All(parts) => {
            parts.iter().fold(Always, |so_far, part| match (so_far, evaluate(part, call)) {
                (Never, _) | (_, Never) => Never,
                (Always, other) | (other, Always) => other,
                (From(first), From(second)) => common_ranges(&first, &second).map_or(Never, From),
                _ => Sometimes,
            })
        }
        Expression::Any(parts) => {
            parts.iter().fold(Never, |so_far, part| match (so_far, evaluate(part, call)) {
                (Always, _) | (_, Always) => Always,
                (Never, other) | (other, Never) => other,
                (From(first), From(second)) => From([first, second].concat()),
                _ => Sometimes,
            })
        }
    }
}

fn is_valid_call(name: &str, arguments: &[String], is_old: bool) -> bool {
    let of_version = if is_old {
        "HostHeader Headers HeadersRegexp"
    } else {
        "PathRegexp Header HeaderRegexp QueryRegexp"
    };
    let mut names =
        "Host HostRegexp Path PathPrefix ClientIP Method Query".split(' ').chain(of_version.split(' '));
    let lower = name.to_ascii_lowercase();
    let is_one_case = name == name.to_ascii_uppercase() || name.chars().skip(1).all(char::is_lowercase);
    let has_count = match lower.as_str() {
        _ if lower.starts_with("header") => arguments.len() == 2,
        _ if is_old => !arguments.is_empty(),
        "query" | "queryregexp" => matches!(arguments.len(), 1 | 2),
        _ => arguments.len() == 1,
    };
    let is_valid = |argument: &String| match lower.as_str() {
        "path" | "pathprefix" => argument.starts_with('/'),
        "clientip" => address_range(argument).is_some(),
        "host" => !argument.is_empty() && argument.is_ascii() && !(is_old && argument.contains('*')),
        _ => !argument.is_empty(),
    };
    names.any(|known| known == name || (is_one_case && known.eq_ignore_ascii_case(name)))
        && has_count
        && arguments.iter().all(is_valid)
}

fn sometimes(matcher: Matcher) -> Expression<Matcher> {
    Expression::All(vec![Expression::Call(matcher), Expression::Call(Matcher::Other)])
}

fn matcher(name: &str, argument: &str, is_old: bool) -> Expression<Matcher> {
    Expression::Call(match name {
        "host" | "hostheader" if argument.contains("{{") => Matcher::Other,
        "host" | "hostheader" => Matcher::Host(argument.trim_end_matches('.').to_ascii_lowercase()),
        "hostregexp" if is_old => host_pattern(&from_template(argument)),
        "hostregexp" => host_pattern(argument),
        "path" | "pathprefix" if literal_part(argument) != argument => {
            return sometimes(Matcher::Prefix(literal_part(argument).to_owned()));
        }
        "path" => Matcher::Path(argument.to_owned()),
        "pathprefix" => Matcher::Prefix(argument.to_owned()),
        "pathregexp" => {
            let anchored = argument.strip_prefix('^').filter(|_| !argument.contains('|')).unwrap_or_default();
            let end = anchored.find(['.', '?', '*', '{']).unwrap_or(anchored.len());
            // The last three make the character before them optional.
            let end = end.saturating_sub(anchored[end..].starts_with(['?', '*', '{']).into());
            return sometimes(Matcher::Prefix(
                literal_part(anchored.get(..end).unwrap_or_default()).to_owned(),
            ));
        }
        "clientip" if address_range(argument).is_some() => Matcher::Client(argument.to_owned()),
        _ => Matcher::Other,
    })
}

/// The beginning of a path that has only one normal spelling, and that a route can have.
pub(super) fn literal_part(path: &str) -> &str {
    let odd =
        path.find(|it: char| !it.is_ascii_alphanumeric() && !"/-._~".contains(it)).unwrap_or(path.len());
    let ended = format!("{}/", path[..odd].strip_suffix('/').unwrap_or(&path[..odd]));
    let void = ["//", "/./", "/../"].iter().filter_map(|segment| Some(ended.find(segment)? + 1)).min();
    if path.starts_with('/') { &path[..void.unwrap_or(odd)] } else { "/" }
}

/// The regular expression for a host of version 2, like `{name:[a-z]+}.example.com`.
fn from_template(template: &str) -> String {
    let (mut pattern, mut depth, mut variable) = (String::from("(?i)^"), 0_usize, String::new());
    for character in template.chars() {
        depth += usize::from(character == '{');
        match (depth, character) {
            (0, _) => pattern += &regex_lite::escape(&character.to_string()),
            (1, '{') => variable.clear(),
            (1, '}') => pattern += &format!("(?:{})", variable.split_once(':').map_or("[^.]+", |it| it.1)),
            _ => variable.push(character),
        }
        depth = depth.saturating_sub((character == '}').into());
    }
    pattern + "$"
}

fn host_pattern(pattern: &str) -> Matcher {
    let bare = pattern.trim_start_matches("(?i)").trim_start_matches('^').trim_end_matches('$');
    let after_label = [".+", ".*", "[^.]+"].iter().find_map(|any| {
        let forms = [(*any).to_owned(), format!("({any})"), format!("(?:{any})")];
        forms
            .iter()
            .find_map(|form| bare.strip_prefix(form))
            .filter(|rest| !rest.is_empty() || any.len() == 2)
    });
    let is_domain = |it: &String| {
        it.starts_with("*.") && it[1..].chars().all(|it| matches!(it, 'a'..='z' | '0'..='9' | '.' | '-'))
    };
    let wildcard = after_label.map(|rest| format!("*{}", rest.replace(r"\.", "."))).filter(is_domain);
    match Regex::new(pattern) {
        _ if after_label == Some("") => Matcher::Host("*".into()),
        Ok(compiled) => Matcher::HostPattern(compiled, wildcard),
        Err(_) => Matcher::Other,
    }
}
