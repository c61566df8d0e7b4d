//! Compresses the successive versions of a text. Each version refers to parts of an earlier one. `page.js` reads the
//! result.

use serde_json::{Value as Json, json};

/// Each version is based on the previous one, except that every `STRIDE`-th is based on the one `STRIDE` earlier. So
/// reading one of thousands takes about a hundred steps.
const STRIDE: usize = 64;

/// Versions as pieces that end at commas. A version is a list of new pieces and of `[from, to]`, which refers to pieces
/// of the earlier version.
#[derive(Default)]
pub(super) struct Changes {
    last: String,
    last_key: String,
    told: Vec<Json>,
}

impl Changes {
    /// Records that the text is this one from `moment` on.
    pub(super) fn push(&mut self, moment: usize, text: String) {
        if text == self.last {
            return;
        }
        if self.told.len().is_multiple_of(STRIDE) {
            self.told.push(json!([moment, change(&self.last_key, &text)]));
            self.last_key.clone_from(&text);
        } else {
            self.told.push(json!([moment, change(&self.last, &text)]));
        }
        self.last = text;
    }

    /// The moments at which the text changed, each with its change.
    pub(super) fn into_json(self) -> Json {
        Json::Array(self.told)
    }
}

fn change(earlier: &str, text: &str) -> Vec<Json> {
    let earlier: Vec<&str> = earlier.split(',').collect();
    let text: Vec<&str> = text.split(',').collect();
    let (mut parts, mut new) = (Vec::new(), Vec::new());
    let (mut done, mut at) = (0, 0);
    while done < text.len() {
        let same = |from: usize| {
            let pairs = earlier[from..].iter().zip(&text[done..]);
            pairs.take_while(|(earlier, piece)| earlier == piece).count()
        };
        // Most pieces keep their previous order.
        let (length, from) = match same(at) {
            0 => (0..earlier.len()).map(|from| (same(from), from)).max().unwrap_or_default(),
            length => (length, at),
        };
        if length == 0 {
            new.push(text[done]);
            (done, at) = (done + 1, earlier.len().min(at + 1));
            continue;
        }
        if !new.is_empty() {
            parts.push(Json::from(std::mem::take(&mut new).join(",")));
        }
        parts.push(json!([from, from + length]));
        (done, at) = (done + length, from + length);
    }
    if !new.is_empty() {
        parts.push(Json::from(new.join(",")));
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As `page.js` does it.
    fn text(told: &[Json], number: usize) -> String {
        let earlier = match number {
            0 => String::new(),
            _ if number.is_multiple_of(STRIDE) => text(told, number - STRIDE),
            _ => text(told, number - 1),
        };
        let earlier: Vec<&str> = earlier.split(',').collect();
        let place = |number: &Json| number.as_u64().unwrap() as usize;
        let parts = told[number][1].as_array().unwrap().iter().map(|part| match part {
            Json::String(new) => new.clone(),
            part => earlier[place(&part[0])..place(&part[1])].join(","),
        });
        parts.collect::<Vec<_>>().join(",")
    }

    #[test]
    fn every_text_can_be_made_again_and_takes_little_room() {
        let of = |first: usize| {
            let entries = (first..first + 100)
                .map(|entry| format!("Entry {{ term: {}, {entry} }}", entry / 9));
            format!("commit: {first},,{}, end", entries.collect::<Vec<_>>().join(", "))
        };
        let texts: Vec<String> = (0..300)
            .map(|moment| if moment == 77 { String::from("down") } else { of(moment / 2) })
            .collect();
        let mut changes = Changes::default();
        for (moment, text) in texts.iter().enumerate() {
            changes.push(moment, text.clone());
        }
        let told = changes.into_json();
        let told = told.as_array().unwrap();
        for (number, change) in told.iter().enumerate() {
            assert_eq!(text(told, number), texts[change[0].as_u64().unwrap() as usize]);
        }
        // Two texts in a row are the same, but for the one in the middle.
        assert_eq!(told.len(), 151);
        let (whole, short): (usize, usize) = (
            texts.iter().map(String::len).sum(),
            told.iter().map(|change| change.to_string().len()).sum(),
        );
        assert!(short * 20 < whole, "{short} of {whole}");
    }
}
