//! Splits a text into tokens.

use std::fmt;
use std::ops::Range;

use super::PredicateError;
use crate::time::Duration;

/// One token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token<'t> {
    /// An identifier, keyword or id such as `n3`.
    Word(&'t str),
    /// An integer without sign.
    Int(u128),
    /// A number with a point and without sign, in its shortest form.
    Fraction(String),
    /// A number with a unit.
    Duration(Duration),
    /// A text in quotes, its escapes resolved.
    Text(String),
    /// Punctuation, as in [`SYMBOLS`].
    Symbol(&'static str),
    /// The end of the text.
    End,
}

impl fmt::Display for Token<'_> {
    /// Formats the token for an error message.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Word(word) => write!(f, "`{word}`"),
            Self::Int(number) => write!(f, "`{number}`"),
            Self::Fraction(number) => write!(f, "`{number}`"),
            Self::Duration(duration) => write!(f, "`{duration}`"),
            Self::Text(text) => write!(f, "{}", Quoted(text)),
            Self::Symbol(symbol) => write!(f, "`{symbol}`"),
            Self::End => f.write_str("the end"),
        }
    }
}

/// The punctuation. A longer symbol comes before any shorter one that it begins with.
const SYMBOLS: [&str; 20] = [
    "==", "!=", "<=", ">=", "&&", "||", "=", "<", ">", "~", "!", "+", "-", ".", ",", "(", ")", "[",
    "]", "#",
];

/// A text in quotes, written so that [`tokens`] reads it back.
pub(super) struct Quoted<'t>(pub(super) &'t str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let escaped = self.0.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        write!(f, "\"{escaped}\"")
    }
}

/// Whether `text` is one word.
pub(super) fn is_word(text: &str) -> bool {
    !text.is_empty() && !text.starts_with(|c: char| c.is_ascii_digit()) && text.chars().all(in_word)
}

fn in_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The tokens of `text` with their byte ranges. The last is [`Token::End`].
pub(super) fn tokens(text: &str) -> Result<Vec<(Token<'_>, Range<usize>)>, PredicateError> {
    let mut tokens = Vec::new();
    let mut at = 0;
    loop {
        let rest = &text[at..];
        at += rest.len() - rest.trim_start().len();
        let (token, len) = token(&text[at..], at)?;
        let is_end = token == Token::End;
        tokens.push((token, at..at + len));
        if is_end {
            return Ok(tokens);
        }
        at += len;
    }
}

/// The first token of `rest`, which starts at byte `at`, and its length.
fn token(rest: &str, at: usize) -> Result<(Token<'_>, usize), PredicateError> {
    let Some(first) = rest.chars().next() else { return Ok((Token::End, 0)) };
    if first.is_ascii_digit() {
        return number(rest, at);
    }
    if in_word(first) {
        let word = &rest[..rest.find(|c| !in_word(c)).unwrap_or(rest.len())];
        return Ok((Token::Word(word), word.len()));
    }
    if first == '"' || first == '\'' {
        return quoted(rest, first, at);
    }
    let symbol = SYMBOLS.into_iter().find(|symbol| rest.starts_with(symbol));
    symbol.map(|symbol| (Token::Symbol(symbol), symbol.len())).ok_or_else(|| {
        let span = at..at + first.len_utf8();
        PredicateError::new(format!("a predicate cannot contain the character `{first}`"), span)
            .suggest_quotes(None)
    })
}

/// An integer, a fraction, a duration, or a ballot such as `1.n2`, which is a text.
fn number(rest: &str, at: usize) -> Result<(Token<'_>, usize), PredicateError> {
    let digits = |text: &str| text.len() - text.trim_start_matches(is_digit).len();
    let mut len = digits(rest);
    let node = rest[len..].strip_prefix(".n").map_or(0, digits);
    if node > 0 {
        len += ".n".len() + node;
        return Ok((Token::Text(rest[..len].to_string()), len));
    }
    let fraction = rest[len..].strip_prefix('.').map_or(0, digits);
    if 0 < fraction {
        len += 1 + fraction;
    }
    let unit = rest[len..].find(|c| !in_word(c)).unwrap_or(rest.len() - len);
    let span = at..at + len + unit;
    let written = &rest[..len + unit];
    if unit > 0 {
        let duration = written.parse();
        return duration.map(|duration| (Token::Duration(duration), written.len())).map_err(
            |error: crate::time::DurationError| PredicateError::new(error.to_string(), span),
        );
    }
    let plain = written.replace('_', "");
    let (whole, fraction) = plain.split_once('.').unwrap_or((&plain, ""));
    let token = match fraction.trim_end_matches('0') {
        "" => Token::Int(whole.parse().map_err(|_| too_large(written, span))?),
        fraction => Token::Fraction(format!("{:0>1}.{fraction}", whole.trim_start_matches('0'))),
    };
    Ok((token, len))
}

fn is_digit(c: char) -> bool {
    c.is_ascii_digit() || c == '_'
}

/// The error for a number that is too large.
pub(super) fn too_large(written: &str, span: Range<usize>) -> PredicateError {
    PredicateError::new(format!("`{written}` is too large"), span)
}

/// A text in quotes, where `quote` is the quote character.
fn quoted(rest: &str, quote: char, at: usize) -> Result<(Token<'_>, usize), PredicateError> {
    let mut text = String::new();
    let mut letters = rest.char_indices().skip(1);
    while let Some((position, letter)) = letters.next() {
        if letter == quote {
            return Ok((Token::Text(text), position + 1));
        }
        if letter != '\\' {
            text.push(letter);
            continue;
        }
        match letters.next() {
            Some((_, 'n')) => text.push('\n'),
            Some((_, escaped @ ('\\' | '"' | '\''))) => text.push(escaped),
            Some((next, other)) => {
                let span = at + position..at + next + other.len_utf8();
                let message = format!("a text cannot contain the escape `\\{other}`");
                return Err(PredicateError::new(message, span)
                    .help("the valid escapes are `\\\\`, `\\\"`, `\\'` and `\\n`"));
            }
            None => break,
        }
    }
    let error = PredicateError::new("the text is not closed", at..at + rest.len());
    Err(error.help(format!("close it with `{quote}`")))
}
