//! Traefik's settings as a tree. Labels, flags, variables and files all spell the same one.

/// More levels than any setting has.
const DEPTH_MAX: usize = 12;

static NOTHING: Settings = Settings { text: String::new(), children: Vec::new() };

/// Paths have dots between their keys, whose case does not matter. A list of words is a text with commas.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings {
    pub(super) text: String,
    pub(super) children: Vec<(String, Settings)>,
}

impl Settings {
    pub(super) fn from_pairs<'p>(pairs: impl IntoIterator<Item = (impl AsRef<str>, &'p str)>) -> Self {
        let mut root = Self::default();
        // Of the spellings of a name, Traefik keeps the first in this order.
        let mut pairs = Vec::from_iter(pairs);
        pairs.sort_by(|first, second| first.0.as_ref().cmp(second.0.as_ref()));
        for (path, text) in pairs {
            let (path, lists) = (path.as_ref(), ["middlewares", "trustedips"]);
            let own = &mut path.splitn(DEPTH_MAX, '.').fold(&mut root, Self::child).text;
            // A flag for a list can be repeated.
            let is_more = !own.is_empty() && lists.iter().any(|key| path.to_ascii_lowercase().ends_with(key));
            *own = if is_more { format!("{own},{text}") } else { text.to_owned() };
        }
        root
    }

    fn child(&mut self, key: &str) -> &mut Self {
        let index = self.children.iter().rposition(|(known, _)| known.eq_ignore_ascii_case(key));
        let index = index.unwrap_or_else(|| {
            self.children.push((key.to_owned(), Self::default()));
            self.children.len() - 1
        });
        &mut self.children[index].1
    }

    pub(super) fn get(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, |parent, key| {
            parent.entries().find(|(known, _)| known.eq_ignore_ascii_case(key)).map(|(_, child)| child)
        })
    }

    /// Empty settings if there are none.
    pub(super) fn at(&self, path: &str) -> &Self {
        self.get(path).unwrap_or(&NOTHING)
    }

    /// A section like `tls`, which is on if it is there, unless its own value turns it off.
    pub(super) fn section(&self, path: &str) -> Option<&Self> {
        self.get(path).filter(|it| it.text.is_empty() || it.text.eq_ignore_ascii_case("true"))
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.children.iter().map(|(key, child)| (key.as_str(), child))
    }

    pub(super) fn text(&self, path: &str) -> &str {
        &self.at(path).text
    }

    pub(super) fn list(&self, path: &str) -> Vec<&str> {
        self.text(path).split(',').map(str::trim).filter(|word| !word.is_empty()).collect()
    }

    pub(super) fn number(&self, path: &str) -> i64 {
        self.text(path).parse().unwrap_or_default()
    }

    pub(super) fn is_on(&self, path: &str) -> bool {
        switch(self.text(path)) == Some(true)
    }

    /// Whether a setting has another value than nothing, 0 or false.
    pub(super) fn is_used(&self, path: &str) -> bool {
        self.at(path).leaves().iter().any(|(_, text)| !text.is_empty() && switch(text) != Some(false))
    }

    /// The keys that lead to each value, in lower case and sorted. Two definitions are the same if these are.
    pub(super) fn leaves(&self) -> Vec<(Vec<String>, &str)> {
        let mut all = Vec::new();
        if self.children.is_empty() || !self.text.is_empty() {
            all.push((Vec::new(), self.text.as_str()));
        }
        for (key, child) in self.entries() {
            all.extend(child.leaves().into_iter().map(|(mut keys, text)| {
                keys.insert(0, key.to_ascii_lowercase());
                (keys, text)
            }));
        }
        all.sort();
        all
    }
}

/// A boolean as Go reads it.
pub(super) fn switch(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "True" | "TRUE" => Some(true),
        "0" | "f" | "F" | "false" | "False" | "FALSE" => Some(false),
        _ => None,
    }
}
