//! Knobs inside strings: `$servers`, `$outage * 2`, `1ms..$latency + 5ms`, `crash + $outage`.

use std::ops::Range;

use crate::support::quantity::Quantity;

/// The largest depth of nested brackets, so that no text can exhaust the stack.
const DEPTH_MAX: u32 = 64;

/// The value of a knob.
pub(crate) enum Knob {
    /// A value for calculations.
    Quantity(Quantity),
    /// A text that can only be inserted.
    Text(String),
}

/// Why a string cannot be evaluated.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ExpressionError {
    pub message: String,
    pub help: Option<String>,
    /// The byte range of the mistake in the string.
    pub span: Range<usize>,
}

impl ExpressionError {
    pub(crate) fn new(message: impl Into<String>, span: Range<usize>) -> Self {
        Self { message: message.into(), help: None, span }
    }
}

/// Returns the value of a knob for its name and its byte range in the string.
pub(crate) type Lookup<'l> = dyn FnMut(&str, Range<usize>) -> Result<Knob, ExpressionError> + 'l;

/// The result of evaluating a string.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Evaluated {
    /// The whole string was an expression.
    Quantity(Quantity),
    /// The string was a text with knobs inside.
    Text(String),
}

/// The name of the knob if `text` consists only of it, as in `"$servers"`.
pub(crate) fn sole_knob(text: &str) -> Option<&str> {
    let name = text.trim().strip_prefix('$')?;
    (name_length(name) == name.len() && !name.is_empty()).then_some(name)
}

/// Whether the text mentions any knob.
pub(crate) fn mentions_knob(text: &str) -> bool {
    text.match_indices('$').any(|(at, _)| 0 < name_length(&text[at + 1..]))
}

/// Evaluates the knobs in `text`. The whole text may be an expression, or each side of a `..`. Otherwise, each product
/// that contains a knob is replaced by its value.
pub(crate) fn evaluate(text: &str, lookup: &mut Lookup<'_>) -> Result<Evaluated, ExpressionError> {
    let mut parser = Parser { text, at: 0, depth: 0, lookup };
    if let Some(value) = parser.whole(text.len())? {
        return Ok(Evaluated::Quantity(value));
    }
    match text.match_indices("..").next() {
        Some((dots, _)) if text.matches("..").count() == 1 => {
            let mut both = String::new();
            for side in [0..dots, dots + 2..text.len()] {
                parser.at = side.start;
                both += &match parser.whole(side.end)? {
                    Some(value) => exact(value, &side)?,
                    None => parser.replace(side.clone())?,
                };
                both += if side.start == 0 { ".." } else { "" };
            }
            Ok(Evaluated::Text(both))
        }
        _ => Ok(Evaluated::Text(parser.replace(0..text.len())?)),
    }
}

fn exact(value: Quantity, span: &Range<usize>) -> Result<String, ExpressionError> {
    value.exact_text().map_err(|error| ExpressionError::new(error.to_string(), span.clone()))
}

/// How many bytes at the start of `text` are a knob's name.
fn name_length(text: &str) -> usize {
    let starts = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len());
    if starts { end } else { 0 }
}

struct Parser<'t, 'l, 'k> {
    text: &'t str,
    at: usize,
    /// The current depth of brackets.
    depth: u32,
    lookup: &'l mut Lookup<'k>,
}

/// `None` if the text is not an expression; an error if it is one but cannot be evaluated.
type Parsed = Result<Option<Quantity>, ExpressionError>;

impl Parser<'_, '_, '_> {
    /// The value of the text up to `end`, if all of it is one expression.
    fn whole(&mut self, end: usize) -> Parsed {
        let start = self.at;
        let value = self.sum(end)?;
        self.skip_blanks(end);
        let value = value.filter(|_| self.at == end);
        if value.is_none() {
            self.at = start;
        }
        Ok(value)
    }

    fn sum(&mut self, end: usize) -> Parsed {
        let start = self.at;
        let Some(mut value) = self.product(end)? else { return Ok(None) };
        while let Some(sign) = self.operator(end, &['+', '-']) {
            let Some(next) = self.product(end)? else { return Ok(None) };
            let sum = if sign == '+' { value.plus(next) } else { value.minus(next) };
            value = sum.map_err(|e| ExpressionError::new(e.to_string(), start..self.at))?;
        }
        Ok(Some(value))
    }

    fn product(&mut self, end: usize) -> Parsed {
        self.skip_blanks(end);
        let start = self.at;
        let Some(mut value) = self.factor(end)? else { return Ok(None) };
        loop {
            let before = self.at;
            let Some(sign) = self.operator(end, &['*', '/']) else { return Ok(Some(value)) };
            let Some(next) = self.factor(end)? else {
                self.at = before;
                return Ok(Some(value));
            };
            let product = if sign == '*' { value.times(next) } else { value.over(next) };
            value = product.map_err(|e| ExpressionError::new(e.to_string(), start..self.at))?;
        }
    }

    fn factor(&mut self, end: usize) -> Parsed {
        self.skip_blanks(end);
        let rest = &self.text[self.at..end];
        if rest.starts_with('(') {
            if self.depth == DEPTH_MAX {
                let message = format!("brackets are nested deeper than {DEPTH_MAX} levels");
                return Err(ExpressionError::new(message, self.at..self.at + 1));
            }
            self.at += 1;
            self.depth += 1;
            let value = self.sum(end)?;
            self.depth -= 1;
            let is_closed = self.operator(end, &[')']).is_some();
            return Ok(value.filter(|_| is_closed));
        }
        if let Some(name) = rest.strip_prefix('$') {
            let length = name_length(name);
            let span = self.at..self.at + 1 + length;
            if length == 0 {
                return Ok(None);
            }
            self.at = span.end;
            return match (self.lookup)(&name[..length], span)? {
                Knob::Quantity(value) => Ok(Some(value)),
                Knob::Text(_) => Ok(None),
            };
        }
        let literal = &rest[..literal_length(rest)];
        self.at += literal.len();
        Ok(Quantity::parse(literal))
    }

    fn operator(&mut self, end: usize, signs: &[char]) -> Option<char> {
        let blanks = self.at;
        self.skip_blanks(end);
        let sign = self.text[self.at..end].chars().next().filter(|sign| signs.contains(sign));
        // Blanks before something other than a sign belong to the text after them.
        self.at = if sign.is_some() { self.at + 1 } else { blanks };
        sign
    }

    fn skip_blanks(&mut self, end: usize) {
        let rest = &self.text[self.at..end];
        self.at += rest.len() - rest.trim_start_matches(' ').len();
    }

    /// The text of `part` with each product that mentions a knob replaced by its value.
    fn replace(&mut self, part: Range<usize>) -> Result<String, ExpressionError> {
        let mut result = String::new();
        self.at = part.start;
        while self.at < part.end {
            let start = self.at;
            let rest = &self.text[start..part.end];
            let length = literal_length(rest);
            if 0 < length || rest.starts_with('$') {
                let value = self.product(part.end)?;
                let mentions = self.text[start..self.at].contains('$');
                if let Some(value) = value.filter(|_| mentions) {
                    result += &exact(value, &(start..self.at))?;
                    continue;
                }
                self.at = start;
            }
            if let Some(name) = rest.strip_prefix('$').filter(|name| 0 < name_length(name)) {
                let name = &name[..name_length(name)];
                self.at += 1 + name.len();
                if let Knob::Text(text) = (self.lookup)(name, start..self.at)? {
                    result += &text;
                }
                continue;
            }
            // Words such as `n3` are skipped as a whole, so that their digits do not count as numbers.
            let word =
                rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
            let step = length.max(word).max(rest.chars().next().map_or(1, char::len_utf8));
            result += &rest[..step];
            self.at += step;
        }
        Ok(result)
    }
}

/// How many bytes at the start of `text` are a number with or without unit.
fn literal_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let mut end = 0;
    while digit(end) || (0 < end && bytes.get(end) == Some(&b'_')) {
        end += 1;
    }
    if end == 0 {
        return 0;
    }
    if bytes.get(end) == Some(&b'.') && digit(end + 1) {
        end += 1;
        while digit(end) {
            end += 1;
        }
    }
    end + text[end..].bytes().take_while(u8::is_ascii_alphabetic).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(text: &str) -> Result<String, String> {
        let mut lookup = |name: &str, span: Range<usize>| match name {
            "servers" => Ok(Knob::Quantity(Quantity::parse("5").unwrap())),
            "outage" => Ok(Knob::Quantity(Quantity::parse("1500ms").unwrap())),
            "latency" => Ok(Knob::Quantity(Quantity::parse("0.1").unwrap())),
            "who" => Ok(Knob::Text("leader".into())),
            _ => Err(ExpressionError::new("unknown", span)),
        };
        match evaluate(text, &mut lookup) {
            Ok(Evaluated::Quantity(value)) => Ok(format!("={value}")),
            Ok(Evaluated::Text(text)) => Ok(text),
            Err(error) => Err(format!("{} {:?}", error.message, error.span)),
        }
    }

    #[test]
    fn expressions_and_knobs_inside_texts() {
        for (text, value) in [
            ("$servers", "=5"),
            ("$outage * 2", "=3s"),
            ("2 * $outage", "=3s"),
            ("$outage + 10ms", "=1.51s"),
            ("($servers - 1) / 2", "=2"),
            ("$latency * 150ms", "=15ms"),
            ("crash + $outage * 2", "crash + 3s"),
            ("1ms..$outage - 500ms", "1ms..1s"),
            ("$latency * 10ms..$latency * 20ms", "1ms..2ms"),
            ("count(up) >= $servers - 1", "count(up) >= 5 - 1"),
            ("$servers servers, costs $5", "5 servers, costs $5"),
            ("crash $who", "crash leader"),
            ("n3.x = 2 and $servers > 1", "n3.x = 2 and 5 > 1"),
        ] {
            assert_eq!(run(text).as_deref(), Ok(value), "{text}");
        }
    }

    #[test]
    fn errors_point_into_the_string() {
        assert_eq!(run("crash + $outag").unwrap_err(), "unknown 8..14");
        assert!(run("$outage + 3").unwrap_err().starts_with("a time and the number 3 cannot"));
        assert!(run("x $outage / 7").unwrap_err().contains("not a whole number of nanoseconds"));
    }
}
