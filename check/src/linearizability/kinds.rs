//! Finds values that look alike but have different types: the text `"1"` and the number `1`.

/// Returns a sentence that names a value in `answer` and one in `others` that look alike but have
/// different types, if there are such values. All arguments are operations or states in words.
pub(super) fn confused(answer: &str, others: impl Iterator<Item = String>) -> Option<String> {
    let answered = literals(answer);
    others.flat_map(|other| literals(&other)).find_map(|(value, is_text)| {
        let is_alike = |(other, is_other): &(String, bool)| *other == value && *is_other != is_text;
        answered.iter().any(is_alike).then(|| {
            let kind = match value.as_str() {
                "true" | "false" => "the value",
                value if value.parse::<i64>().is_ok() => "the number",
                _ => "the name",
            };
            let (text, bare) = (format!("the text \"{value}\""), format!("{kind} {value}"));
            let (here, there) = if is_text { (bare, text) } else { (text, bare) };
            format!("The response has {here}, where others have {there}.")
        })
    })
}

/// Returns the values in a description, and whether each is a text in quotes.
fn literals(words: &str) -> Vec<(String, bool)> {
    let mut literals = Vec::new();
    // Every second piece is between quotes.
    for (place, piece) in words.split('"').enumerate() {
        if place % 2 == 1 {
            literals.push((piece.to_owned(), true));
        } else {
            let bare =
                piece.split(|letter: char| !letter.is_alphanumeric() && !"-_.".contains(letter));
            literals
                .extend(bare.filter(|word| !word.is_empty()).map(|word| (word.to_owned(), false)));
        }
    }
    literals
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_and_a_number_are_told_apart() {
        let confused = |answer: &str, other: &str| confused(answer, [other.to_owned()].into_iter());
        assert_eq!(
            confused("read -> \"1\"", "write(1) -> ok").as_deref(),
            Some("The response has the text \"1\", where others have the number 1.")
        );
        assert_eq!(
            confused("dequeue -> -7", "enqueue(\"-7\") -> ok").as_deref(),
            Some("The response has the number -7, where others have the text \"-7\".")
        );
        assert_eq!(confused("read -> 1", "write(1) -> ok"), None);
        assert_eq!(confused("read -> \"1\"", "write(11) -> ok"), None);
    }
}
