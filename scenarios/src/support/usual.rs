//! The words that people use for Orrery's keys, roles and protocols.

use std::collections::BTreeSet;

use orrery_sim::suggest::closest;

/// Each row has words for one thing. Where a word is wrong, the first of its row that is right there was meant.
const ROWS: &[&str] = &[
    // Keys.
    "protocol algorithm algo system",
    "title name",
    "about description",
    "nodes n servers replicas sites peers members processes acceptors size cluster cluster-size num-nodes node-count",
    "clients client workload users num-clients",
    "count n number num clients",
    "duration stop-at time until for end length run-for runtime max-time time-limit stop",
    "at time start from",
    "link network net",
    "latency delay lag",
    "loss drop drops drop-rate loss-rate packet-loss message-loss lossy",
    "duplicate dup duplicates duplication",
    "reorder reordering out-of-order",
    "partition cut partitions split netsplit isolate disconnect",
    "heal repair reconnect",
    "crash crashes kill fail failure down stop",
    "restart restarts recover reboot revive",
    "pause freeze suspend hang stall gc-pause",
    "wipe wipe-disk amnesia lose-disk disk-loss",
    "sync fsync persist persistence disk disk-latency disk-delay sync-latency fsync-latency slow-disk",
    "majority quorum",
    "clock skew drift clock-skew clock-drift",
    "random-faults random chaos faults nemesis fuzz",
    "plan fault faults event events failures schedule steps timeline",
    "parameters params config options",
    "check checks assert assertions invariants properties",
    "bug bugs",
    // Roles and groups of nodes.
    "leader coordinator primary master proposer",
    "follower participant acceptor backup member replica secondary cohort worker",
    "halves half split",
    // Protocols.
    "2pc commit twopc two-phase 2-phase-commit tpc",
    "3pc three-phase-commit",
    "gossip epidemic-database",
    "multi-paxos multipaxos",
    "paxos synod basic-paxos",
];

/// The word in lower case, with `-` between its parts.
pub(crate) fn normal(word: &str) -> String {
    word.trim().to_lowercase().replace(['_', ' '], "-")
}

/// The one of `known` that is `word`, or another word for the same thing.
pub fn synonym<'k, S: AsRef<str>>(word: &str, known: &'k [S]) -> Option<&'k str> {
    let word = normal(word);
    let find = |wanted: &str| known.iter().map(AsRef::as_ref).find(|it| normal(it) == wanted);
    find(&word).or_else(|| synonyms(&word).find_map(find))
}

/// The words of each row that has `word`.
fn synonyms(word: &str) -> impl Iterator<Item = &'static str> {
    let word = normal(word);
    let rows = ROWS.iter().filter(move |row| row.split(' ').any(|usual| usual == word));
    rows.flat_map(|row| row.split(' '))
}

/// The path of the setting of links or disks that `word` means.
pub fn path_meant(word: &str) -> Option<&'static str> {
    let paths = ["disk.sync", "link.duplicate", "link.reorder"];
    paths
        .into_iter()
        .find(|path| path.split_once('.').is_some_and(|(_, key)| synonym(word, &[key]).is_some()))
}

/// The one of `known` that a person means by `word`, which may be a synonym or a typing error.
pub fn meant<'k, S: AsRef<str>>(word: &str, known: &'k [S]) -> Option<&'k str> {
    synonym(word, known).or_else(|| closest(word, known))
}

/// Whether `word` is `right`, with at most one typing error after its first letter.
pub fn is_slip(word: &str, right: &str) -> bool {
    let word = normal(word).into_bytes();
    let right = normal(right).into_bytes();
    let same = word.iter().zip(&right).take_while(|(one, other)| one == other).count();
    let agree = |one: usize, other: usize| word.get(same + one..) == right.get(same + other..);
    let is_swap = word[same..].iter().take(2).eq(right[same..].iter().take(2).rev());
    same > 0 && (agree(0, 1) || agree(1, 0) || agree(1, 1) || (is_swap && agree(2, 2)))
}

/// The numbers that a text has, such as those of nodes and times.
pub fn numbers(text: &str) -> BTreeSet<&str> {
    text.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()).collect()
}

/// Whether a sentence has each word of a phrase such as `no-fsync`, or a synonym. Short words do not count.
pub(crate) fn mentions(sentence: &str, phrase: &str) -> bool {
    let sentence = sentence.to_lowercase();
    let phrase = normal(phrase);
    let mut words = phrase.split('-').filter(|word| word.len() > 3).peekable();
    words.peek().is_some()
        && words.all(|word| {
            let singular = word.trim_end_matches('s');
            sentence.contains(singular)
                || synonyms(word).any(|it| it.len() > 3 && sentence.contains(it))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_means_what_is_right_in_its_place() {
        assert_eq!(meant("partition", &["crash", "cut"]), Some("cut"));
        assert_eq!(meant("Time", &["nodes", "stop_at"]), Some("stop_at"));
        assert_eq!(meant("time", &["at", "crash"]), Some("at"));
        assert_eq!(meant("crahs", &["at", "crash"]), Some("crash"));
        assert_eq!(meant("explode", &["at", "crash"]), None);
    }

    #[test]
    fn a_slip_is_one_typing_error() {
        for word in ["nodes", "Nodes", "node", "noodes", "nides", "ndoes"] {
            assert!(is_slip(word, "nodes"), "{word}");
        }
        for word in ["", "n", "codes", "votes", "needs", "no-nodes"] {
            assert!(!is_slip(word, "nodes"), "{word}");
        }
    }
}
