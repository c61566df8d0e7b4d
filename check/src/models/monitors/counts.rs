//! Counters whose adds all have the same amount, so that a sum shows how many adds took effect.
//!
//! This algorithm is this project's own. The adds take effect one after the other, at moments
//! `p(1) < p(2) < ...`. A read that counts `k` adds shows that `p(k)` comes before its response and
//! `p(k + 1)` after its invocation. So each place has a window, and both ends of the windows grow
//! with the place. An add fits a place if its interval overlaps the window. Of all adds that fit,
//! the one that returns first is taken, as in earliest-deadline-first scheduling. If each add gets
//! a place and each place an add, the moments can be sorted without leaving an interval or a
//! window, which gives a linearization. Otherwise there are two responses between which more or
//! fewer adds took effect than they show.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::model::Shortcut;
use crate::sorting;

/// An add or a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) index: usize,
    pub(crate) is_add: bool,
    /// How many adds the response counts, including this one; `None` if it does not show this.
    pub(crate) count: Option<i128>,
    pub(crate) invoked: u32,
    pub(crate) returned: u32,
}

/// When the add of one place takes effect, and the steps whose responses show this.
#[derive(Clone, Copy, Debug)]
struct Window {
    from: (u32, Option<usize>),
    until: (u32, Option<usize>),
    /// The add whose response shows that this is its place.
    owner: Option<usize>,
}

/// Returns a verdict. The calls of a contradiction contradict each other by the responses that they
/// would have without the other adds.
pub(crate) fn decide(steps: &[Step]) -> Shortcut {
    match places(steps) {
        Ok(place_of) => {
            let mut order: Vec<_> =
                (0..steps.len()).filter(|&step| place_of[step].is_some()).collect();
            order.sort_unstable_by_key(|&step| {
                (place_of[step], !steps[step].is_add, steps[step].invoked)
            });
            Shortcut::Order(order.into_iter().map(|step| steps[step].index).collect())
        }
        Err(answers) => Shortcut::Contradiction(around(steps, &answers)),
    }
}

/// Returns for each step how many adds have taken effect once the step has taken effect; `None` for
/// a step that never takes effect. The error contains responses that contradict each other.
fn places(steps: &[Step]) -> Result<Vec<Option<usize>>, Vec<usize>> {
    let windows = windows(steps)?;
    let last = steps.iter().filter_map(|step| step.count).max().unwrap_or(0);
    let place = |step: &Step| step.count.and_then(|count| usize::try_from(count).ok());
    let mut place_of: Vec<Option<usize>> = steps.iter().map(place).collect();
    let mut waiting: Vec<usize> =
        (0..steps.len()).filter(|&at| steps[at].is_add && steps[at].count.is_none()).collect();
    sorting::sort_by_number(&mut waiting, |&at| u32::MAX - steps[at].invoked);
    let mut ready = BinaryHeap::new();
    let (mut places, mut moments) = (Vec::new(), Vec::new());
    for (place, window) in windows.iter().enumerate().skip(1) {
        if window.owner.is_some() {
            continue;
        }
        while let Some(add) = waiting.pop_if(|add| steps[*add].invoked < window.until.0) {
            ready.push(Reverse((steps[add].returned, add)));
        }
        let is_needed = place as i128 <= last;
        match ready.pop() {
            // No response counts an add at this place, and all adds left have an unknown outcome.
            Some(Reverse((u32::MAX, _))) | None if !is_needed => break,
            None => {
                // Adds that were invoked in time, but whose responses show that they took effect
                // later.
                let owners = windows[place..].iter().filter_map(|later| later.owner);
                let later = owners.filter(|&owner| steps[owner].invoked < window.until.0);
                return Err(window.until.1.into_iter().chain(later).collect());
            }
            Some(Reverse((returned, _))) if returned < window.from.0 => {
                // The last place that was given to an add that returns later. All adds placed since
                // then were invoked too late for that place.
                let is_late = |(_, add): &&(usize, usize)| steps[*add].returned >= window.from.0;
                let before = places.iter().rev().find(is_late).map(|&(place, _)| place);
                let owners = windows[before.unwrap_or(0)..place].iter().filter_map(|one| one.owner);
                let before = before.and_then(|place: usize| windows[place].until.1);
                return Err(owners.chain(before).chain(window.from.1).collect());
            }
            Some(Reverse((_, add))) => {
                places.push((place, add));
                moments.push((steps[add].invoked.max(window.from.0), add));
            }
        }
    }
    moments.sort_unstable();
    for (&(place, _), &(_, add)) in places.iter().zip(&moments) {
        place_of[add] = Some(place);
    }
    Ok(place_of)
}

/// Returns the window of each place, from 1, and of one place after the last. The error contains
/// responses that contradict each other.
fn windows(steps: &[Step]) -> Result<Vec<Window>, Vec<usize>> {
    let adds = steps.iter().filter(|step| step.is_add).count();
    let open = Window { from: (0, None), until: (u32::MAX, None), owner: None };
    let mut windows = vec![open; adds + 2];
    for (at, step) in steps.iter().enumerate() {
        let Some(count) = step.count else { continue };
        let place = usize::try_from(count)
            .ok()
            .filter(|place| (usize::from(step.is_add)..=adds).contains(place));
        let place = place.ok_or_else(|| vec![at])?;
        if step.is_add
            && let Some(other) = windows[place].owner.replace(at)
        {
            return Err(vec![other, at]);
        }
        let next = &mut windows[place + usize::from(!step.is_add)];
        next.from = next.from.max((step.invoked + 1, Some(at)));
        let window = &mut windows[place];
        window.until = window.until.min((step.returned, Some(at)));
    }
    for place in 1..windows.len() {
        windows[place].from = windows[place].from.max(windows[place - 1].from);
    }
    for place in (1..windows.len()).rev() {
        windows[place - 1].until = windows[place - 1].until.min(windows[place].until);
    }
    let turned = windows.iter().skip(1).filter(|window| window.until.0 < window.from.0);
    match turned.min_by_key(|window| window.from) {
        Some(window) => Err(window.until.1.into_iter().chain(window.from.1).collect()),
        None => Ok(windows),
    }
}

/// Returns these responses and every add that is neither before nor after all of them.
fn around(steps: &[Step], answers: &[usize]) -> Vec<usize> {
    let from = answers.iter().map(|&at| steps[at].invoked).min().unwrap_or(0);
    let until = answers.iter().map(|&at| steps[at].returned).max().unwrap_or(u32::MAX);
    let is_beside = |step: &Step| step.is_add && step.returned > from && step.invoked < until;
    let mut calls: Vec<usize> = steps
        .iter()
        .enumerate()
        .filter(|(at, step)| answers.contains(at) || is_beside(step))
        .map(|(_, step)| step.index)
        .collect();
    calls.sort_unstable();
    calls
}
