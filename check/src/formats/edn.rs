//! EDN, the notation of Clojure, as Jepsen writes its histories.
//!
//! Commas are white space. `;` starts a comment. `#_` drops the next value. A tag such as `#inst`
//! is dropped, but its value is kept. Sets become sorted lists, characters become strings, and symbols
//! become keywords.

use super::json::unit;
use super::notation::{MAX_DEPTH, Notation, short};
use super::number::{decimal, ratio};
use super::source::{NOT_TEXT, Stop, wrong};
use crate::record::Value;

/// A parser of EDN.
pub(super) struct Edn<'a> {
    bytes: &'a [u8],
    at: usize,
    depth: u32,
}

impl<'a> Notation<'a> for Edn<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, at: 0, depth: 0 }
    }

    fn at(&mut self) -> usize {
        // An error in a value that `#_` drops is ignored here. The position stays before this
        // value, and the parser that continues there reports the error.
        let _ = self.blanks();
        self.at
    }

    fn open_map(&mut self) -> Result<(), Stop> {
        self.tags()?;
        match self.peek()? {
            b'{' => {
                self.at += 1;
                Ok(())
            }
            _ => Err(self.expected("a map `{...}`")),
        }
    }

    fn next_key(&mut self, _is_first: bool) -> Result<Option<&'a str>, Stop> {
        if self.closes(b'}')? {
            return Ok(None);
        }
        if let Some(name) = self.name()? {
            return Ok(Some(name));
        }
        self.value()?;
        Ok(Some(""))
    }

    fn value(&mut self) -> Result<Value, Stop> {
        self.tags()?;
        match self.peek()? {
            b'"' => Ok(Value::Text(self.string()?)),
            b':' => {
                let start = self.at;
                let name = self.keyword()?;
                if name.is_empty() {
                    return Err(wrong(start, "a keyword has a name after its `:`"));
                }
                Ok(Value::Keyword(name.to_owned()))
            }
            b'[' => self.nested(|edn| edn.list(b']')),
            b'(' => self.nested(|edn| edn.list(b')')),
            b'{' => self.nested(Self::map),
            b'\\' => self.character(),
            b'#' => self.dispatched(),
            _ => self.atom(),
        }
    }

    fn name(&mut self) -> Result<Option<&'a str>, Stop> {
        match self.peek()? {
            b':' => self.keyword().map(Some),
            b'"' => self.plain_string(),
            _ => Ok(None),
        }
    }
}

impl<'a> Edn<'a> {
    /// Returns the end of the last value.
    pub(super) fn end(&self) -> usize {
        self.at
    }

    /// Skips white space, comments and dropped values.
    fn blanks(&mut self) -> Result<(), Stop> {
        loop {
            match self.bytes.get(self.at) {
                Some(b' ' | b'\t' | b'\n' | b'\r' | b',' | 0x0c) => self.at += 1,
                Some(b';') => {
                    let rest = &self.bytes[self.at..];
                    let length = rest.iter().position(|&byte| byte == b'\n');
                    self.at += length.unwrap_or(rest.len());
                }
                Some(b'#') if self.bytes.get(self.at + 1) == Some(&b'_') => {
                    let start = self.at;
                    self.at += 2;
                    // Each `#_` drops one value. Another `#_` may follow it directly.
                    if let Err(stop) = self.nested(Self::value) {
                        self.at = start;
                        return Err(stop);
                    }
                }
                Some(_) | None => return Ok(()),
            }
        }
    }

    /// Returns the first byte of the next value.
    fn peek(&mut self) -> Result<u8, Stop> {
        self.blanks()?;
        self.bytes.get(self.at).copied().ok_or(Stop::Incomplete)
    }

    fn expected(&self, what: &str) -> Stop {
        wrong(self.at, format!("{what} is expected here"))
    }

    /// Whether the collection ends here. If so, its closing bracket is skipped.
    fn closes(&mut self, close: u8) -> Result<bool, Stop> {
        match self.peek()? {
            byte if byte == close => {
                self.at += 1;
                Ok(true)
            }
            b')' | b']' | b'}' => Err(self.expected(&format!("`{}`", char::from(close)))),
            _ => Ok(false),
        }
    }

    /// Parses a value inside another value.
    fn nested(
        &mut self,
        parse: impl FnOnce(&mut Self) -> Result<Value, Stop>,
    ) -> Result<Value, Stop> {
        if self.depth == MAX_DEPTH {
            return Err(wrong(self.at, format!("values nest deeper than {MAX_DEPTH} here")));
        }
        self.depth += 1;
        let value = parse(self)?;
        self.depth -= 1;
        Ok(value)
    }

    fn list(&mut self, close: u8) -> Result<Value, Stop> {
        self.at += 1;
        let mut list = Vec::new();
        while !self.closes(close)? {
            list.push(self.value()?);
        }
        Ok(Value::List(list))
    }

    fn set(&mut self) -> Result<Value, Stop> {
        let mut set = self.list(b'}')?;
        if let Value::List(elements) = &mut set {
            elements.sort();
        }
        Ok(set)
    }

    fn map(&mut self) -> Result<Value, Stop> {
        self.at += 1;
        let mut entries = Vec::new();
        while !self.closes(b'}')? {
            let key = self.value()?;
            if matches!(self.peek()?, b')' | b']' | b'}') {
                return Err(self.expected("the value of the key before"));
            }
            entries.push((key, self.value()?));
        }
        entries.sort();
        Ok(Value::Map(entries))
    }

    /// Skips the tags and the metadata before a value.
    fn tags(&mut self) -> Result<(), Stop> {
        loop {
            let next = self.peek()?;
            match (next, self.bytes.get(self.at + 1)) {
                (b'#', None) => return Err(Stop::Incomplete),
                (b'#', Some(byte)) if byte.is_ascii_alphabetic() || *byte == b':' => {
                    self.at += 1;
                    self.token()?;
                }
                (b'^', _) => {
                    self.at += 1;
                    self.nested(Self::value)?;
                }
                _ => return Ok(()),
            }
        }
    }

    /// Parses what starts with `#` and is not a tag: a set, a regular expression or a special number.
    fn dispatched(&mut self) -> Result<Value, Stop> {
        self.at += 1;
        match self.bytes.get(self.at).ok_or(Stop::Incomplete)? {
            b'{' => self.nested(Self::set),
            b'"' => Ok(Value::Text(self.pattern()?)),
            b'#' => {
                self.at += 1;
                Ok(Value::Keyword(self.token()?.to_owned()))
            }
            _ => {
                Err(wrong(self.at - 1, "a set `#{...}` or a tag such as `#inst` is expected here"))
            }
        }
    }

    /// Parses a number, `nil`, `true`, `false` or a symbol.
    fn atom(&mut self) -> Result<Value, Stop> {
        if let Some((number, length)) = short(&self.bytes[self.at..]) {
            self.at += length;
            return Ok(Value::Int(number));
        }
        let start = self.at;
        let token = self.token()?;
        Ok(match token {
            "nil" => Value::Nil,
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            "" => return Err(wrong(start, "a value is expected here")),
            _ => match number(token) {
                Some(value) => value,
                None if token.starts_with(|first: char| first.is_ascii_digit()) => {
                    return Err(wrong(start, format!("`{token}` is not a number")));
                }
                None if token.ends_with(':') => {
                    return Err(wrong(
                        start,
                        format!("`{token}` is not a name: the colon comes first"),
                    ));
                }
                None => Value::Keyword(token.to_owned()),
            },
        })
    }

    /// Parses a keyword and returns it without its colon. A namespace is kept.
    fn keyword(&mut self) -> Result<&'a str, Stop> {
        self.at += 1;
        self.token()
    }

    /// Returns all characters up to the end of a token.
    fn token(&mut self) -> Result<&'a str, Stop> {
        let rest = &self.bytes[self.at..];
        let length = rest.iter().position(|&byte| ends_token(byte)).ok_or(Stop::Incomplete)?;
        let text = std::str::from_utf8(&rest[..length])
            .map_err(|error| wrong(self.at + error.valid_up_to(), NOT_TEXT))?;
        self.at += length;
        Ok(text)
    }

    /// Parses a character: `\a`, `\newline`, `\u0041`.
    fn character(&mut self) -> Result<Value, Stop> {
        let start = self.at;
        self.at += 1;
        let first = *self.bytes.get(self.at).ok_or(Stop::Incomplete)?;
        let token = if ends_token(first) {
            // A character that would otherwise end a token, such as `\(`.
            self.at += 1;
            &self.bytes[self.at - 1..self.at]
        } else {
            self.token()?.as_bytes()
        };
        let text = std::str::from_utf8(token).map_err(|_| wrong(start, NOT_TEXT))?;
        let text = match text {
            "newline" => "\n",
            "space" => " ",
            "tab" => "\t",
            "return" => "\r",
            "backspace" => "\u{8}",
            "formfeed" => "\u{c}",
            _ => text,
        };
        Ok(Value::Text(text.to_owned()))
    }

    /// Returns a string without escapes. If the string has escapes, returns `None` and skips nothing.
    fn plain_string(&mut self) -> Result<Option<&'a str>, Stop> {
        let start = self.at + 1;
        let rest = self.bytes.get(start..).ok_or(Stop::Incomplete)?;
        let length =
            rest.iter().position(|&byte| byte == b'"' || byte == b'\\').ok_or(Stop::Incomplete)?;
        if rest[length] == b'\\' {
            return Ok(None);
        }
        let text = std::str::from_utf8(&rest[..length])
            .map_err(|error| wrong(start + error.valid_up_to(), NOT_TEXT))?;
        self.at = start + length + 1;
        Ok(Some(text))
    }

    fn string(&mut self) -> Result<String, Stop> {
        if let Some(text) = self.plain_string()? {
            return Ok(text.to_owned());
        }
        let mut at = self.at + 1;
        let mut text = Vec::new();
        loop {
            match self.bytes.get(at).ok_or(Stop::Incomplete)? {
                b'"' => break,
                b'\\' => at = self.escape(at, &mut text)?,
                &byte => {
                    text.push(byte);
                    at += 1;
                }
            }
        }
        let text = String::from_utf8(text).map_err(|_| wrong(self.at, NOT_TEXT))?;
        self.at = at + 1;
        Ok(text)
    }

    /// Appends the character of the escape at `at`. Returns the end of the escape.
    fn escape(&self, at: usize, text: &mut Vec<u8>) -> Result<usize, Stop> {
        let plain = match self.bytes.get(at + 1).ok_or(Stop::Incomplete)? {
            &byte @ (b'"' | b'\\') => byte,
            b'b' => 8,
            b'f' => 12,
            b'n' => b'\n',
            b'r' => b'\r',
            b't' => b'\t',
            b'u' => {
                let code = unit(self.bytes, at + 2)?;
                let character = char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER);
                text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                return Ok(at + 6);
            }
            _ => return Err(wrong(at, "there is no such escape in EDN")),
        };
        text.push(plain);
        Ok(at + 2)
    }

    /// Returns a regular expression as it is written.
    fn pattern(&mut self) -> Result<String, Stop> {
        let start = self.at + 1;
        let mut at = start;
        loop {
            match self.bytes.get(at).ok_or(Stop::Incomplete)? {
                b'"' => break,
                b'\\' => at += 2,
                _ => at += 1,
            }
        }
        self.at = at + 1;
        Ok(String::from_utf8_lossy(&self.bytes[start..at]).into_owned())
    }
}

/// Whether this byte ends a token.
fn ends_token(byte: u8) -> bool {
    matches!(
        byte,
        b' ' | b'\t'
            | b'\n'
            | b'\r'
            | b','
            | 0x0c
            | b';'
            | b'"'
            | b'('
            | b')'
            | b'['
            | b']'
            | b'{'
            | b'}'
            | b'\\'
    )
}

/// Returns the number that a token stands for, if it is one.
fn number(token: &str) -> Option<Value> {
    if let Some(digits) = token.strip_prefix("0x") {
        let number = u128::from_str_radix(digits, 16).ok()?;
        return decimal(&number.to_string());
    }
    // A whole number may end in `N`, and a decimal one in `M`.
    let plain = token.strip_suffix(['N', 'M']).unwrap_or(token);
    decimal(plain).or_else(|| ratio(token))
}
