//! One rule of iptables, as `iptables-save` prints it.

use std::ops::RangeInclusive;

use skep_model::Protocol;

/// A rule, reduced to what it does with the first packet of a TCP or UDP connection from outside.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Rule {
    /// The whole line.
    pub(super) line: String,
    /// False if it never applies to such a packet, or has a match that we do not know.
    pub(super) applies: bool,
    pub(super) protocol: Option<Protocol>,
    /// Destination ports; empty for all.
    pub(super) ports: Vec<RangeInclusive<u16>>,
    /// Its matches on addresses and interfaces, rewritten so that they hold after the destination was translated.
    pub(super) clients: Vec<String>,
    /// `ACCEPT`, the name of a chain, and so on; empty if there is none.
    pub(super) target: String,
    /// Whether it does not come back from the target (`-g`).
    pub(super) is_goto: bool,
}

impl Rule {
    /// Reads a line that begins with `-A`, and returns the name of its chain with it.
    pub(super) fn parse(line: &str) -> Option<(String, Self)> {
        let mut words = words(line.strip_prefix("-A ")?).into_iter();
        let chain = words.next()?.to_owned();
        let mut rule = Self { line: line.into(), applies: true, ..Self::default() };
        while let Some(mut option) = words.next() {
            let negated = option == "!";
            if negated {
                option = words.next()?;
            }
            if matches!(option, "-j" | "-g") {
                (rule.target, rule.is_goto) = (words.next()?.into(), option == "-g");
                // Only the target's options follow.
                break;
            }
            rule.applies = rule.applies && rule.add_match(negated, option, &mut words).is_some();
        }
        Some((chain, rule))
    }

    /// Whether it singles out some ports or clients.
    pub(super) fn is_specific(&self) -> bool {
        !self.ports.is_empty() || !self.clients.is_empty()
    }

    pub(super) fn is_refusal(&self) -> bool {
        self.target == "DROP" || self.target == "REJECT"
    }

    pub(super) fn covers(&self, (protocol, port): (Protocol, u16)) -> bool {
        let has_port = self.ports.is_empty() || self.ports.iter().any(|range| range.contains(&port));
        self.applies && self.protocol.is_none_or(|own| own == protocol) && has_port
    }

    /// Returns none if the rule does not apply.
    fn add_match<'a>(
        &mut self,
        negated: bool,
        option: &str,
        words: &mut impl Iterator<Item = &'a str>,
    ) -> Option<()> {
        const KNOWN: [&str; 9] =
            ["iprange", "tcp", "udp", "multiport", "comment", "conntrack", "state", "addrtype", "set"];
        let not = if negated { "! " } else { "" };
        let mut holds = |test: &dyn Fn(&str) -> bool| (test(words.next()?) != negated).then_some(());
        match option {
            "-m" => holds(&|name| KNOWN.contains(&name))?,
            "--comment" => holds(&|_| true)?,
            "--state" | "--ctstate" => holds(&|states| states.split(',').any(|state| state == "NEW"))?,
            "--dst-type" => holds(&|kind| kind == "LOCAL")?,
            // The operator's own rules for our links.
            "-o" => holds(&|link| link.starts_with("sk"))?,
            "--tcp-flags" => (words.nth(1)? == "SYN" && !negated).then_some(())?,
            "-s" => self.clients.push(format!("{not}-s {}", words.next()?)),
            "--src-range" => self.clients.push(format!("-m iprange {not}--src-range {}", words.next()?)),
            "-d" => self.clients.push(format!("-m conntrack {not}--ctorigdst {}", words.next()?)),
            "-i" => {
                let link = words.next()?;
                let is_inside =
                    link == "lo" || ["sk", "docker", "br-"].iter().any(|own| link.starts_with(own));
                match (is_inside, negated) {
                    (true, false) => return None,
                    (true, true) => {}
                    (false, _) => self.clients.push(format!("{not}-i {link}")),
                }
            }
            "--match-set" => {
                let name = words.next()?;
                (words.next()? == "src").then_some(())?;
                self.clients.push(format!("-m set {not}--match-set {name} src"));
            }
            "-p" if !negated => {
                self.protocol = Some(match words.next()? {
                    "tcp" => Protocol::Tcp,
                    "udp" => Protocol::Udp,
                    _ => return None,
                });
            }
            "--dport" | "--dports" => {
                let ports = words.next()?.split(',').map(port_range).collect::<Option<_>>()?;
                self.ports =
                    Some(if negated { all_but(ports) } else { ports }).filter(|ports| !ports.is_empty())?;
            }
            _ => return None,
        }
        Some(())
    }
}

/// Reads `80` or `8000:8100`.
fn port_range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once(':').unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?)
}

/// The ports that are in none of these ranges.
fn all_but(mut ranges: Vec<RangeInclusive<u16>>) -> Vec<RangeInclusive<u16>> {
    ranges.sort_by_key(|range| *range.start());
    let (mut others, mut next) = (Vec::new(), Some(1));
    for range in ranges {
        others.extend(next.filter(|next| next < range.start()).map(|next| next..=range.start() - 1));
        next = next.zip(range.end().checked_add(1)).map(|(next, after)| next.max(after));
    }
    others.extend(next.map(|next| next..=u16::MAX));
    others
}

/// Splits a line at spaces outside of quotes. The quotes stay.
fn words(line: &str) -> Vec<&str> {
    let (mut quoted, mut escaped) = (false, false);
    let is_gap = |letter: char| {
        quoted ^= letter == '"' && !escaped;
        escaped = letter == '\\' && !escaped;
        letter == ' ' && !quoted
    };
    line.split(is_gap).filter(|word| !word.is_empty()).collect()
}
