//! Adds, replaces and removes items in the lists and maps of a spec.

use std::fmt::Display;

use skep_model::Labels;
use skep_terminal::output;

/// Adds `KEY[=VALUE]` pairs; a later pair replaces an earlier one with the same key.
pub fn put_pairs(map: &mut Labels, pairs: &[String]) {
    for pair in pairs {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        map.insert(key.to_owned(), value.to_owned());
    }
}

/// Removes the keys that `flag` names.
pub fn remove_keys(flag: &str, map: &mut Labels, keys: &[String]) {
    for key in keys.iter().filter(|key| map.remove(*key).is_none()) {
        nothing_removed(flag, key);
    }
}

/// Adds words that are not in the list yet.
pub(super) fn add_words(list: &mut Vec<String>, words: &[String]) {
    for word in words {
        if !list.contains(word) {
            list.push(word.clone());
        }
    }
}

/// Removes the words that `flag` names.
pub(super) fn remove_words(flag: &str, list: &mut Vec<String>, words: &[String]) {
    remove_items(flag, list, words, |word, gone| word == gone);
}

/// Removes the items that `flag` names. `is` tells whether an item has this name.
pub(super) fn remove_items<T, N: Display>(
    flag: &str,
    list: &mut Vec<T>,
    names: &[N],
    is: impl Fn(&T, &N) -> bool,
) {
    for name in names {
        let before = list.len();
        list.retain(|item| !is(item, name));
        if list.len() == before {
            nothing_removed(flag, name);
        }
    }
}

fn nothing_removed(flag: &str, name: &impl Display) {
    output::warning(&format!("WARNING: {flag} {name} removes nothing: the service has no such entry"));
}

/// Adds items. An item replaces the one with the same key, in its place.
pub(super) fn put_items<T: Clone, K: PartialEq>(list: &mut Vec<T>, items: &[T], key: impl Fn(&T) -> K) {
    for item in items {
        match list.iter_mut().find(|other| key(other) == key(item)) {
            Some(place) => place.clone_from(item),
            None => list.push(item.clone()),
        }
    }
}

/// Adds environment variables. A variable replaces the one with the same name, in its place.
pub(super) fn put_variables(list: &mut Vec<String>, variables: &[String]) {
    put_items(list, variables, |variable| name_of(variable).to_owned());
}

/// Removes environment variables by name.
pub(super) fn remove_variables(flag: &str, list: &mut Vec<String>, names: &[String]) {
    remove_items(flag, list, names, |variable, name| name == name_of(variable));
}

fn name_of(variable: &str) -> &str {
    variable.split('=').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_keep_their_place() {
        let mut list = vec!["A=1".to_owned(), "B=2".to_owned()];
        put_variables(&mut list, &["A=3".to_owned(), "C=4".to_owned()]);
        assert_eq!(list, ["A=3", "B=2", "C=4"]);
        remove_variables("--env-rm", &mut list, &["A".to_owned(), "X".to_owned()]);
        assert_eq!(list, ["B=2", "C=4"]);
    }

    #[test]
    fn pairs_without_a_value_are_empty() {
        let mut map = Labels::new();
        put_pairs(&mut map, &["a=1".to_owned(), "b".to_owned(), "a=2=3".to_owned()]);
        assert_eq!(map, [("a".to_owned(), "2=3".to_owned()), ("b".to_owned(), String::new())].into());
        remove_keys("--label-rm", &mut map, &["b".to_owned()]);
        assert_eq!(map.len(), 1);
    }
}
