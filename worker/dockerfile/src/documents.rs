//! Here-documents: texts that follow an instruction up to a line with their name.

use crate::lines::Lines;
use crate::problem::Fault;
use crate::span::{Span, is_blank};
use crate::tree::InlineFile;

/// The start of a here-document, such as `<<EOF`.
#[derive(Debug)]
struct HeredocStart {
    name: String,
    /// No part of the name is in quotes.
    expand: bool,
    /// Tabs at the start of lines are dropped.
    tabs: bool,
}

/// A here-document.
#[derive(Debug)]
pub(crate) struct Document {
    pub(crate) name: String,
    /// The content as it stands in the file, but with LF line endings.
    pub(crate) raw: String,
    expand: bool,
    tabs: bool,
}

impl Document {
    /// The document as a file. `at` is where its name stands.
    pub(crate) fn file(&self, at: Span<'_>) -> Result<InlineFile, Fault> {
        if self.name.contains('/') || matches!(self.name.as_str(), "." | "..") {
            return Err(at.fault(format!("{:?} is no name for a file", self.name)));
        }
        Ok(InlineFile { name: self.name.clone(), text: self.content(), expand: self.expand })
    }

    /// The content as the reader of the document gets it.
    pub(crate) fn content(&self) -> String {
        if !self.tabs {
            return self.raw.clone();
        }
        self.raw.split_inclusive('\n').map(|line| line.trim_start_matches('\t')).collect()
    }

    /// Adds the document to the text of its instruction, as it stood in the file.
    pub(crate) fn append(&self, text: &mut String) {
        text.push('\n');
        text.push_str(&self.raw);
        text.push_str(&self.name);
    }
}

/// Whether a text is the start of a here-document and nothing else.
pub(crate) fn is_opener(text: &str) -> bool {
    opener(text).is_some()
}

/// Reads the here-documents that an instruction's arguments announce. In a shell's text, blanks may stand between
/// `<<` and the name.
pub(crate) fn read(args: Span<'_>, shell: bool, lines: &mut Lines<'_>) -> Result<Vec<Document>, Fault> {
    let mut documents = Vec::new();
    if !args.text.contains("<<") {
        return Ok(documents);
    }
    let mut words = args.quoted_words('\\').into_iter().peekable();
    while let Some(word) = words.next() {
        let next = words.peek().filter(|_| shell).map_or("", |next| next.text);
        let found = opener(word.text).or_else(|| apart(word.text, next));
        if let Some(start) = found {
            documents.push(body(start, word, lines)?);
        }
    }
    Ok(documents)
}

fn body(start: HeredocStart, word: Span<'_>, lines: &mut Lines<'_>) -> Result<Document, Fault> {
    let mut raw = String::new();
    while let Some(line) = lines.raw() {
        let end = line.trim_end_matches(['\r', '\n']);
        let end = if start.tabs { end.trim_start_matches('\t') } else { end };
        if end == start.name {
            return Ok(Document { name: start.name, raw, expand: start.expand, tabs: start.tabs });
        }
        // A shell would take the CR for a part of the line's last word.
        match line.strip_suffix("\r\n").filter(|_| lines.crlf) {
            Some(text) => raw.extend([text, "\n"]),
            None => raw.push_str(line),
        }
    }
    Err(word.fault(format!("the here-document has no end: a line with only {} is missing", start.name)))
}

/// A here-document whose name is the next word. Only plain names are taken: `$((1 << 2))` is arithmetic.
fn apart(word: &str, next: &str) -> Option<HeredocStart> {
    let digits = word.trim_start_matches(|c: char| c.is_ascii_digit());
    let named = next.starts_with(|c: char| !c.is_numeric())
        && next.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '"' | '\''));
    if named && matches!(digits, "<<" | "<<-") { opener(&format!("{word}{next}")) } else { None }
}

fn opener(word: &str) -> Option<HeredocStart> {
    let rest = word.trim_start_matches(|c: char| c.is_ascii_digit()).strip_prefix("<<")?;
    let (tabs, name) = rest.strip_prefix('-').map_or((false, rest), |name| (true, name));
    let name = name.trim_start_matches(is_blank);
    if name.contains('<') || Span::new(name).quoted_words('\\').len() != 1 {
        return None;
    }
    let expand = !name.contains(['"', '\'', '\\']);
    let name = unquoted(name);
    (!name.is_empty()).then_some(HeredocStart { name, expand, tabs })
}

fn unquoted(word: &str) -> String {
    let (mut text, mut quote) = (String::new(), None);
    let mut chars = word.chars();
    while let Some(c) = chars.next() {
        match (c, quote) {
            ('\\', None | Some('"')) => text.extend(chars.next()),
            (_, Some(open)) if c == open => quote = None,
            ('"' | '\'', None) => quote = Some(c),
            _ => text.push(c),
        }
    }
    text
}
