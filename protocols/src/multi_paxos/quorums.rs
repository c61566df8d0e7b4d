//! The quorums. Paxos only requires that every quorum of phase 1 intersects every quorum of phase 2 (Flexible Paxos,
//! §3). Two quorums of the same phase need not intersect.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::NodeId;

use crate::shared::quorum::majority;

/// The rule that defines the quorums of a configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Quorums {
    /// More than half of the members, in both phases.
    #[default]
    Majority,
    /// Any set of members of a given size (Flexible Paxos, §5.2).
    Sizes {
        /// The size of a phase 1 quorum.
        phase_1: u32,
        /// The size of a phase 2 quorum. The sum of both sizes must exceed the number of members.
        phase_2: u32,
    },
    /// The members form a grid, row by row from `n1`. A phase 1 quorum is a row, and a phase 2 quorum is a
    /// column (Flexible Paxos, §5.3).
    Grid {
        /// The number of rows.
        rows: u32,
        /// The number of members in each row.
        columns: u32,
    },
    /// Weighted voting (Gifford 1979).
    Weights {
        /// The votes of each member, `n1` first.
        weights: Vec<u32>,
        /// The votes that a phase 1 quorum needs.
        phase_1: u32,
        /// The votes that a phase 2 quorum needs. The sum for both phases must exceed the total of all votes.
        phase_2: u32,
    },
    /// Explicit quorums, each a list of members (Flexible Paxos, §3). A new configuration must contain all of
    /// these members.
    Sets {
        /// The phase 1 quorums.
        phase_1: Vec<Vec<NodeId>>,
        /// The phase 2 quorums. Each must intersect every phase 1 quorum.
        phase_2: Vec<Vec<NodeId>>,
    },
}

/// The two phases of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    One,
    Two,
}

impl Quorums {
    /// Whether quorums of the two phases always meet, and there are any, among these members.
    ///
    /// # Errors
    /// If not: a message that says what is wrong and how to correct it.
    pub fn check(&self, acceptors: &[NodeId]) -> Result<(), String> {
        let members = acceptors.len() as u32;
        match self {
            Self::Majority => Ok(()),
            Self::Sizes { phase_1, phase_2 } => {
                sum("members", u64::from(members), u64::from(*phase_1), u64::from(*phase_2))
            }
            Self::Grid { rows, columns }
                if u64::from(*rows) * u64::from(*columns) == u64::from(members) =>
            {
                Ok(())
            }
            Self::Grid { rows, columns } => Err(format!(
                "a grid of {rows} rows and {columns} columns does not hold {members} members: it needs exactly as many places"
            )),
            Self::Weights { weights, .. } if weights.len() != members as usize => Err(format!(
                "`weights` lists {} members, and there are {members}: give each its votes",
                weights.len()
            )),
            Self::Weights { weights, phase_1, phase_2 } => {
                let all = weights.iter().map(|weight| u64::from(*weight)).sum();
                sum("votes", all, u64::from(*phase_1), u64::from(*phase_2))
            }
            Self::Sets { phase_1, phase_2 } => sets(acceptors, phase_1, phase_2),
        }
    }

    /// Whether these promises are enough for phase 1.
    pub(crate) fn is_phase_1(&self, members: &[NodeId], set: &[NodeId]) -> bool {
        self.is_quorum(Phase::One, members, set)
    }

    /// Whether a value that these accepted at one ballot is chosen.
    pub(crate) fn is_phase_2(&self, members: &[NodeId], set: &[NodeId]) -> bool {
        self.is_quorum(Phase::Two, members, set)
    }

    fn is_quorum(&self, phase: Phase, members: &[NodeId], set: &[NodeId]) -> bool {
        // A fast path: usually the set contains the first acceptors that answered.
        if matches!(self, Self::Majority) && set.len() < majority(members.len() as u32) as usize {
            return false;
        }
        let is_in = |member: &NodeId| set.contains(member);
        let count = || members.iter().filter(|member| is_in(member)).count();
        match (self, phase) {
            (Self::Majority, _) => majority(members.len() as u32) as usize <= count(),
            (Self::Sizes { phase_1: size, .. }, Phase::One)
            | (Self::Sizes { phase_2: size, .. }, Phase::Two) => *size as usize <= count(),
            (Self::Grid { columns, .. }, Phase::One) => {
                members.chunks(*columns as usize).any(|row| row.iter().all(is_in))
            }
            (Self::Grid { columns, .. }, Phase::Two) => (0..*columns as usize)
                .any(|column| members.iter().skip(column).step_by(*columns as usize).all(is_in)),
            (Self::Weights { weights, phase_1: least, .. }, Phase::One)
            | (Self::Weights { weights, phase_2: least, .. }, Phase::Two) => {
                let present = members.iter().zip(weights).filter(|(member, _)| is_in(member));
                u64::from(*least) <= present.map(|(_, weight)| u64::from(*weight)).sum()
            }
            (Self::Sets { phase_1: quorums, .. }, Phase::One)
            | (Self::Sets { phase_2: quorums, .. }, Phase::Two) => {
                quorums.iter().any(|quorum| quorum.iter().all(is_in))
            }
        }
    }

    /// How many members may be down, whichever they are, so that there are quorums of both phases among the others.
    pub(crate) fn tolerates(&self, members: u32) -> u32 {
        match self {
            Self::Majority => members.saturating_sub(majority(members)),
            Self::Sizes { phase_1, phase_2 } => members.saturating_sub(*phase_1.max(phase_2)),
            Self::Grid { rows, columns } => (*rows.min(columns)).saturating_sub(1),
            Self::Weights { weights, phase_1, phase_2 } => {
                let mut heaviest = weights.clone();
                heaviest.sort_unstable_by(|a, b| b.cmp(a));
                let all: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
                let mut spare = all.saturating_sub(u64::from(*phase_1.max(phase_2)));
                let lost = heaviest.iter().take_while(|weight| {
                    let rest = spare.checked_sub(u64::from(**weight));
                    spare = rest.unwrap_or(spare);
                    rest.is_some()
                });
                lost.count() as u32
            }
            Self::Sets { phase_1, phase_2 } => {
                let is_safe = |down: &u32| {
                    !can_block(phase_1, &mut vec![], *down)
                        && !can_block(phase_2, &mut vec![], *down)
                };
                (1..=members).take_while(is_safe).count() as u32
            }
        }
    }
}

/// Whether any `phase_1` and any `phase_2` of `all` share one.
fn sum(what: &str, all: u64, phase_1: u64, phase_2: u64) -> Result<(), String> {
    if all < phase_1 || all < phase_2 || phase_1 == 0 || phase_2 == 0 {
        return Err(format!(
            "quorums of {phase_1} and {phase_2} of {all} {what} are invalid: each needs 1 to {all}"
        ));
    }
    if all < phase_1 + phase_2 {
        return Ok(());
    }
    Err(format!(
        "quorums of {phase_1} and {phase_2} of {all} {what} need not meet: together they must be at least {}",
        all + 1
    ))
}

/// Whether each of these quorums of phase 1 meets each of phase 2, and all consist of acceptors.
fn sets(
    acceptors: &[NodeId],
    phase_1: &[Vec<NodeId>],
    phase_2: &[Vec<NodeId>],
) -> Result<(), String> {
    for (phase, quorums) in [(1, phase_1), (2, phase_2)] {
        if quorums.is_empty() || quorums.iter().any(Vec::is_empty) {
            return Err(format!(
                "`phase_{phase}` needs at least one quorum, and each at least one member, as in `[[\"n1\", \"n2\"]]`"
            ));
        }
        let stranger = quorums.iter().flatten().find(|id| !acceptors.contains(id));
        if let Some(stranger) = stranger {
            return Err(format!(
                "{stranger} is in a quorum of phase {phase} but is not an acceptor: the acceptors are {}",
                names(acceptors)
            ));
        }
    }
    let pairs = phase_1.iter().flat_map(|one| phase_2.iter().map(move |two| (one, two)));
    let mut apart = pairs.filter(|(one, two)| !one.iter().any(|id| two.contains(id)));
    match apart.next() {
        None => Ok(()),
        Some((one, two)) => Err(format!(
            "the quorum {} of phase 1 and the quorum {} of phase 2 have no member in common: phase 1 could miss a chosen value",
            names(one),
            names(two)
        )),
    }
}

fn names(ids: &[NodeId]) -> String {
    let names: Vec<String> = ids.iter().map(NodeId::to_string).collect();
    format!("{{{}}}", names.join(", "))
}

/// Whether some `more` nodes could be down, beside these, so that no quorum is whole. One of them is in the first that
/// still is.
fn can_block(quorums: &[Vec<NodeId>], down: &mut Vec<NodeId>, more: u32) -> bool {
    let whole = quorums.iter().find(|quorum| !quorum.iter().any(|id| down.contains(id)));
    let Some(whole) = whole else { return true };
    more != 0
        && whole.iter().any(|id| {
            down.push(*id);
            let is_blocked = can_block(quorums, down, more - 1);
            down.pop();
            is_blocked
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(ids: &[u32]) -> Vec<NodeId> {
        ids.iter().map(|id| NodeId(*id)).collect()
    }

    fn is_refused(quorums: &Quorums, members: u32) -> bool {
        quorums.check(&NodeId::all(members).collect::<Vec<_>>()).is_err()
    }

    /// Whether each quorum of phase 1 meets each quorum of phase 2, by trying all.
    fn always_meet(quorums: &Quorums, members: u32) -> bool {
        let all: Vec<NodeId> = NodeId::all(members).collect();
        let sets = (0_u32..1 << members).map(|bits| {
            all.iter().copied().filter(|id| bits >> id.index() & 1 == 1).collect::<Vec<_>>()
        });
        let sets: Vec<Vec<NodeId>> = sets.collect();
        sets.iter().filter(|one| quorums.is_phase_1(&all, one)).all(|one| {
            let mut twos = sets.iter().filter(|two| quorums.is_phase_2(&all, two));
            twos.all(|two| two.iter().any(|id| one.contains(id)))
        })
    }

    #[test]
    fn the_check_accepts_exactly_those_that_always_meet() {
        for members in 1..=6 {
            assert!(always_meet(&Quorums::Majority, members));
            for phase_1 in 1..=members {
                for phase_2 in 1..=members {
                    let sizes = Quorums::Sizes { phase_1, phase_2 };
                    let meets = always_meet(&sizes, members);
                    assert_eq!(is_refused(&sizes, members), !meets, "{sizes:?} of {members}");
                }
            }
        }
        for (rows, columns) in [(2, 3), (3, 2), (1, 6), (6, 1)] {
            let grid = Quorums::Grid { rows, columns };
            assert!(!is_refused(&grid, 6) && always_meet(&grid, 6));
            assert!(is_refused(&grid, 5));
        }
        let weights =
            |phase_1, phase_2| Quorums::Weights { weights: vec![3, 1, 1, 1], phase_1, phase_2 };
        assert!(!is_refused(&weights(4, 3), 4) && always_meet(&weights(4, 3), 4));
        assert!(is_refused(&weights(3, 3), 4) && !always_meet(&weights(3, 3), 4));
        assert!(is_refused(&weights(4, 3), 3));
    }

    fn listed(phase_1: &[&[u32]], phase_2: &[&[u32]]) -> Quorums {
        let all = |quorums: &[&[u32]]| quorums.iter().map(|quorum| set(quorum)).collect();
        Quorums::Sets { phase_1: all(phase_1), phase_2: all(phase_2) }
    }

    #[test]
    fn listed_quorums_are_accepted_if_and_only_if_they_always_meet() {
        // Every pair of lists of up to two sets among three acceptors.
        let sets: Vec<Vec<u32>> = (1_u32..8)
            .map(|bits| (1..=3).filter(|id| bits >> (id - 1) & 1 == 1).collect())
            .collect();
        let lists = sets.iter().flat_map(|one| sets.iter().map(move |two| [&one[..], &two[..]]));
        let lists: Vec<[&[u32]; 2]> = lists.collect();
        let mut refused = 0;
        for phase_1 in &lists {
            for phase_2 in &lists {
                let quorums = listed(phase_1, phase_2);
                assert_eq!(is_refused(&quorums, 3), !always_meet(&quorums, 3), "{quorums:?}");
                refused += u32::from(is_refused(&quorums, 3));
            }
        }
        assert!(0 < refused && refused < 49 * 49);
    }

    #[test]
    fn the_error_names_the_quorums_that_do_not_meet() {
        let error = |quorums: Quorums| quorums.check(&set(&[1, 2, 3, 4])).unwrap_err();
        let apart = error(listed(&[&[1, 2], &[3, 4]], &[&[1, 3], &[1, 2]]));
        assert!(apart.contains("{n3, n4} of phase 1") && apart.contains("{n1, n2} of phase 2"));
        assert!(error(listed(&[&[1, 5]], &[&[1]])).starts_with("n5 is in a quorum of phase 1"));
        assert!(error(listed(&[], &[&[1]])).contains("phase_1"));
        assert!(error(listed(&[&[1]], &[&[]])).contains("phase_2"));
    }

    #[test]
    fn a_grid_takes_a_row_and_a_column() {
        let all = set(&[1, 2, 3, 4, 5, 6]);
        let grid = Quorums::Grid { rows: 2, columns: 3 };
        assert!(
            grid.is_phase_1(&all, &set(&[4, 5, 6])) && !grid.is_phase_1(&all, &set(&[1, 4, 2, 5]))
        );
        assert!(grid.is_phase_2(&all, &set(&[2, 5])) && !grid.is_phase_2(&all, &set(&[1, 2, 3])));
    }

    #[test]
    fn so_many_may_be_down() {
        assert_eq!(Quorums::Majority.tolerates(5), 2);
        assert_eq!(Quorums::Sizes { phase_1: 5, phase_2: 2 }.tolerates(6), 1);
        assert_eq!(Quorums::Grid { rows: 2, columns: 3 }.tolerates(6), 1);
        let weights = Quorums::Weights { weights: vec![3, 1, 1, 1], phase_1: 4, phase_2: 3 };
        assert_eq!(weights.tolerates(4), 0);
        // The same grid as a list, and the majorities of three.
        let grid = listed(&[&[1, 2, 3], &[4, 5, 6]], &[&[1, 4], &[2, 5], &[3, 6]]);
        assert_eq!(grid.tolerates(6), 1);
        let pairs: &[&[u32]] = &[&[1, 2], &[1, 3], &[2, 3]];
        assert_eq!(listed(pairs, pairs).tolerates(3), 1);
        assert_eq!(listed(&[&[1]], &[&[1, 2], &[1, 3]]).tolerates(3), 0);
    }
}
