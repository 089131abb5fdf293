//! Patterns of `${name#pattern}` and its relatives: `*` is any text, `?` any character.

use crate::{MAX_EXPANDED, MAX_PATTERN};

/// A piece of a pattern between two `*`. `None` is any character.
type Piece = Vec<Option<char>>;

/// The end of a value from which something is taken away.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TrimSide {
    Start,
    End,
}

/// A pattern, cut at its `*`. There is at least one piece.
#[derive(Debug)]
pub(crate) struct Glob {
    pieces: Vec<Piece>,
}

impl Glob {
    /// Reads a pattern, unless it is too long.
    pub(crate) fn new(pattern: &str, escape: char) -> Option<Self> {
        if pattern.chars().count() > MAX_PATTERN {
            return None;
        }
        let mut pieces = Vec::new();
        let mut piece = Piece::new();
        let mut chars = pattern.chars();
        while let Some(c) = chars.next() {
            match c {
                '*' => pieces.push(std::mem::take(&mut piece)),
                '?' => piece.push(None),
                _ if c == escape => piece.push(Some(chars.next().unwrap_or(c))),
                _ => piece.push(Some(c)),
            }
        }
        pieces.push(piece);
        Some(Self { pieces })
    }

    /// Takes the shortest or longest match off one side of a value.
    pub(crate) fn trim(mut self, value: &str, side: TrimSide, longest: bool) -> String {
        let mut chars: Vec<char> = value.chars().collect();
        if side == TrimSide::End {
            chars.reverse();
            self.pieces.reverse();
            self.pieces.iter_mut().for_each(|piece| piece.reverse());
        }
        let end = self.end(&chars, longest).unwrap_or_default();
        let rest = chars.iter().skip(end);
        if side == TrimSide::End { rest.rev().collect() } else { rest.collect() }
    }

    /// Replaces the first match, or all of them. Matches are as long as possible; an empty one is none.
    pub(crate) fn replace(&self, value: &str, replacement: &str, all: bool) -> String {
        let chars: Vec<char> = value.chars().collect();
        let mut rest = chars.as_slice();
        let mut text = String::new();
        // If the pattern does not fit after the first place for its first piece, it fits nowhere later either.
        while let Some((before, from)) =
            self.pieces.first().and_then(|piece| find(rest, piece)).and_then(|at| rest.split_at_checked(at))
            && let Some(after) = self.end(from, true).filter(|end| *end > 0).and_then(|end| from.get(end..))
        {
            text.extend(before);
            text.push_str(replacement);
            rest = after;
            // What is too long already is refused by the caller.
            if !all || text.len() > MAX_EXPANDED {
                break;
            }
        }
        text.extend(rest);
        text
    }

    /// Where the shortest or longest match ends that starts with the value.
    fn end(&self, value: &[char], longest: bool) -> Option<usize> {
        let (first, rest) = self.pieces.split_first()?;
        if !fits(value.get(..first.len())?, first) {
            return None;
        }
        let mut end = first.len();
        let Some((last, middle)) = rest.split_last() else { return Some(end) };
        for piece in middle {
            end += find(value.get(end..)?, piece)? + piece.len();
        }
        let tail = value.get(end..)?;
        let found = match longest {
            _ if last.is_empty() => Some(if longest { tail.len() } else { 0 }),
            true => tail.windows(last.len()).rposition(|part| fits(part, last)),
            false => find(tail, last),
        };
        Some(end + found? + last.len())
    }
}

fn fits(part: &[char], piece: &[Option<char>]) -> bool {
    part.iter().zip(piece).all(|(c, wanted)| wanted.is_none_or(|wanted| wanted == *c))
}

fn find(value: &[char], piece: &[Option<char>]) -> Option<usize> {
    if piece.is_empty() { Some(0) } else { value.windows(piece.len()).position(|part| fits(part, piece)) }
}
