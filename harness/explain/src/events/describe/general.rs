//! Finds the notes that stay true after an intervention.
//!
//! Most notes tell the story of their scenario's plan: "n2 crashes. n1 and n3 are a majority". Any other fault can make them false.

use orrery_run::spec::Narration;
use orrery_sim::predicate::Who;

/// Whether a note is about whichever event matches: its subject comes from the event, and it relies on no particular node,
/// client, item of the plan, time or number of matches.
pub fn is_general(Narration { when, say }: &Narration) -> bool {
    say.starts_with('{')
        && when.occurrence == 1
        && when.names().iter().all(|name| matches!(name.who, Who::Role(_)))
        && !words(when.text()).any(|word| word == "time" || is_id(word))
        && !words(say).any(is_id)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
}

fn is_id(word: &str) -> bool {
    word.strip_prefix(['n', 'c']).is_some_and(|number| number.parse::<u32>().is_ok())
}
