//! The words that people use for Orrery's commands, options, keys, roles and protocols.

use orrery_sim::suggest::closest;

/// Each row has words for one thing. Where a word is wrong, the first of its row that is right there was meant.
const ROWS: &[&str] = &[
    // Commands.
    "run simulate sim start exec execute demo try",
    "tui debug debugger step watch view show visualize visualise play ui gui open interactive",
    "sweep fuzz stress chaos batch",
    "explore model-check modelcheck mc verify prove",
    "shrink minimize minimise reduce",
    "list ls scenarios protocols examples topics search describe info",
    "new init create generate",
    "replay reproduce rerun",
    // Options and keys.
    "protocol algorithm algo system",
    "title name",
    "about description",
    "nodes n servers replicas sites peers members processes participants acceptors size cluster cluster-size num-nodes node-count",
    "clients client workload load proposers users num-clients",
    "count n number num clients",
    "duration stop-at time until for end length run-for runtime max-time time-limit stop",
    "at time start from",
    "link network net",
    "latency delay lag jitter rtt",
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
    "seeds runs iterations trials",
    "bug bugs",
    "in language lang",
    "verbose trace log debug",
    "out record output save o",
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
}
