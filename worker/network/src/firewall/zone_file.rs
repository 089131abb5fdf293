//! Reads and edits the text of a zone of firewalld (its manual page firewalld.zone). An edit changes nothing else in it.

use std::ops::Range;

use xmlparser::{ElementEnd, Token, Tokenizer};

use super::LINKS;

/// In the zone's description, this tells our entry from one of the operator's. firewalld drops comments when it writes the file.
const MARK: &str = "(Skep has added the interface sk+.)";

/// The text of a zone, and where its parts are.
#[derive(Debug)]
pub(super) struct ZoneFile<'t> {
    text: &'t str,
    /// The element that names our links.
    links: Option<Range<usize>>,
    /// The start of `</description>`.
    description_end: Option<usize>,
    /// `</zone>`, or the `/>` of a zone without content.
    end: Range<usize>,
}

impl<'t> ZoneFile<'t> {
    /// Nothing if the text is not a whole zone.
    pub(super) fn parse(text: &'t str) -> Option<Self> {
        let (mut links, mut description_end, mut end) = (None, None, None);
        // The name and the start of each element that is open.
        let mut open = Vec::new();
        let mut names_links = false;
        for token in Tokenizer::from(text) {
            match token.ok()? {
                Token::ElementStart { local, span, .. } => {
                    open.push((local.as_str(), span.start()));
                    names_links = false;
                }
                Token::Attribute { local, value, .. } => names_links |= local == "name" && value == LINKS,
                Token::ElementEnd { end: ElementEnd::Open, .. } => {}
                Token::ElementEnd { end: kind, span } => match open.pop()? {
                    ("interface", start) if names_links => links = Some(start..span.end()),
                    ("description", _) if kind != ElementEnd::Empty => description_end = Some(span.start()),
                    ("zone", _) => end = Some(span.range()),
                    _ => {}
                },
                _ => {}
            }
        }
        Some(Self { text, links, description_end, end: end? })
    }

    pub(super) fn has_links(&self) -> bool {
        self.links.is_some()
    }

    /// Whether we have added the links. Somebody may have removed them since.
    pub(super) fn is_marked(&self) -> bool {
        is_marked(self.text)
    }

    /// The text with our links, and the mark.
    pub(super) fn with_entry(&self) -> String {
        let mut added = format!("  <interface name=\"{LINKS}\"/>\n");
        if !self.is_marked() && self.description_end.is_none() {
            added += &own_description();
        }
        let mut text = self.text.to_owned();
        if text[self.end.clone()] == *"/>" {
            text.replace_range(self.end.clone(), &format!(">\n{added}</zone>"));
        } else {
            text.insert_str(self.end.start, &added);
        }
        if !self.is_marked()
            && let Some(end) = self.description_end
        {
            text.insert_str(end, &format!(" {MARK}"));
        }
        text
    }

    /// Undoes [`Self::with_entry`], also if firewalld has written the file again since.
    pub(super) fn without_entry(&self) -> String {
        let mut text = self.text.to_owned();
        if let Some(links) = &self.links {
            let before = &self.text[..links.start];
            let after = &self.text[links.end..];
            text = before.strip_suffix("  ").unwrap_or(before).to_owned();
            text += after.strip_prefix('\n').unwrap_or(after);
        }
        text.replace(&own_description(), "").replace(&format!(" {MARK}"), "").replace(MARK, "")
    }
}

/// Whether the text says that we have added the entry. It need not be a whole zone.
pub(super) fn is_marked(text: &str) -> bool {
    text.contains(MARK)
}

/// For a zone that has none.
fn own_description() -> String {
    format!("  <description>{MARK}</description>\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_the_entry_restores_the_text() {
        for text in [
            "<?xml version=\"1.0\"?>\n<zone target=\"ACCEPT\">\n  <description>café &amp; co</description>\n  <forward/>\n</zone>\n",
            "\u{feff}<zone>\r\n\t<!-- <interface name='sk+'/> -->\r\n\t<interface name='wg0'/>\r\n</zone>\r\n",
            "<zone><description/><service name='sk+'/><interface name='sk0'></interface></zone>",
        ] {
            let before = ZoneFile::parse(text).unwrap();
            assert!(!before.has_links() && !before.is_marked(), "{text}");
            let edited = before.with_entry();
            let after = ZoneFile::parse(&edited).unwrap();
            assert!(after.has_links() && after.is_marked(), "{edited}");
            assert_eq!(after.without_entry(), text);
        }
    }

    #[test]
    fn a_zone_without_content_gets_an_end_tag() {
        let edited = ZoneFile::parse("<zone target='ACCEPT'/>").unwrap().with_entry();
        assert_eq!(ZoneFile::parse(&edited).unwrap().without_entry(), "<zone target='ACCEPT'>\n</zone>");
    }

    #[test]
    fn the_links_are_found_in_any_notation() {
        for entry in ["<interface name=\"sk+\"/>", "<interface\n name = 'sk+' ></interface>"] {
            let text = format!("<zone>{entry}<forward/></zone>");
            let zone = ZoneFile::parse(&text).unwrap();
            assert!(zone.has_links() && !zone.is_marked());
            assert_eq!(zone.without_entry(), "<zone><forward/></zone>");
        }
    }

    #[test]
    fn a_part_of_a_zone_is_not_read() {
        for text in ["", "<zone>", "<zone><interface name='sk+", "</zone>", "<policy/>"] {
            assert!(ZoneFile::parse(text).is_none(), "{text}");
        }
    }
}
