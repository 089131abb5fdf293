//! Parses the language of Traefik's rules and constraints: calls with texts, `!`, `&&`, `||` and parentheses.

const DEPTH_MAX: usize = 32;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Expression<C> {
    Call(C),
    Not(Box<Self>),
    All(Vec<Self>),
    Any(Vec<Self>),
}

impl<C> Expression<C> {
    /// `call` gets the name and the arguments of each call.
    pub(super) fn parse(text: &str, call: &mut dyn FnMut(&str, &[String]) -> Self) -> Option<Self> {
        let mut parser = Parser { rest: text, call };
        parser.any(0).filter(|_| parser.rest.trim().is_empty())
    }

    pub(super) fn calls(&self) -> Vec<&C> {
        match self {
            Self::Call(call) => vec![call],
            Self::Not(inner) => inner.calls(),
            Self::All(parts) | Self::Any(parts) => parts.iter().flat_map(Self::calls).collect(),
        }
    }
}

struct Parser<'t, C> {
    rest: &'t str,
    call: &'t mut dyn FnMut(&str, &[String]) -> Expression<C>,
}

impl<C> Parser<'_, C> {
    fn skip(&mut self, token: &str) -> bool {
        self.rest.trim_start().strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn any(&mut self, depth: usize) -> Option<Expression<C>> {
        let mut parts = vec![self.all(depth)?];
        while self.skip("||") {
            parts.push(self.all(depth)?);
        }
        Some(Expression::Any(parts))
    }

    fn all(&mut self, depth: usize) -> Option<Expression<C>> {
        let mut parts = vec![self.term(depth)?];
        while self.skip("&&") {
            parts.push(self.term(depth)?);
        }
        Some(Expression::All(parts))
    }

    fn term(&mut self, depth: usize) -> Option<Expression<C>> {
        if depth > DEPTH_MAX {
            return None;
        } else if self.skip("!") {
            return Some(Expression::Not(Box::new(self.term(depth + 1)?)));
        } else if self.skip("(") {
            return self.any(depth + 1).filter(|_| self.skip(")"));
        }
        let (name, rest) = self.rest.split_once('(')?;
        self.rest = rest;
        let mut arguments = Vec::new();
        while !self.skip(")") {
            arguments.push(self.text()?);
            (self.skip(",") || self.rest.trim_start().starts_with(')')).then_some(())?;
        }
        let name = name.trim();
        name.chars().all(char::is_alphabetic).then(|| (self.call)(name, &arguments))
    }

    fn text(&mut self) -> Option<String> {
        let quote = ["`", "\""].into_iter().find(|quote| self.skip(quote))?;
        let (text, rest) = self.rest.split_once(quote)?;
        self.rest = rest;
        if quote == "`" {
            return Some(text.to_owned());
        }
        (!text.replace(r"\\", "").contains('\\')).then(|| text.replace(r"\\", r"\"))
    }
}
