//! What a node remembers about one part that it calls: the load of its servers, a retry budget and a circuit breaker.
//!
//! **Sources:** Mitzenmacher, *The power of two choices in randomized load balancing*, 2001, and *How useful is old
//! information?*, 2000; Nygard, *Release It!*, 2007 (circuit breaker).

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Duration, LocalTime, NodeId, bug};

use super::autoscaler::Autoscaler;
use super::bugs::HALF_OPEN_PASSES_ALL;
use super::keys::{LONGEST, MILLION};
use super::node::Io;
use super::policy::{Balance, Policy};
use super::wire::{Note, Timer};

/// The retries that a budget can save up, in millionths.
const SAVINGS_MAX: u64 = 10 * MILLION;

#[derive(Clone, Copy, Serialize)]
pub(super) enum Circuit {
    Closed { failures: u64 },
    Open { until: LocalTime },
    HalfOpen { probes: u64 },
}

/// What the breaker does with an attempt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Passage {
    Free,
    Probe,
    Blocked,
}

#[derive(Clone, Serialize)]
pub(super) struct Route {
    #[serde(skip)]
    pub(super) policy: Arc<Policy>,
    /// This node's open attempts at each server. It is empty unless the policy compares loads.
    load: Vec<u32>,
    /// With `stale`, the copy of `load` that choices use, and when it is replaced.
    board: Vec<u32>,
    board_until: Option<LocalTime>,
    /// The active servers, in the order in which earlier draws left them.
    #[serde(skip)]
    deck: Vec<u32>,
    turn: u32,
    pub(super) autoscaler: Option<Autoscaler>,
    pub(super) circuit: Circuit,
    savings: u64,
    pub(super) calls: u64,
    /// Retries and hedges.
    pub(super) extra: u64,
    pub(super) most_tries: u32,
    /// Attempts, and the successful replies that arrived.
    pub(super) sent: u64,
    pub(super) payloads: u64,
    /// When it sent the first attempt after the last reply.
    #[serde(skip)]
    pub(super) silent_since: Option<LocalTime>,
}

impl Route {
    pub(super) fn new(policy: &Arc<Policy>) -> Self {
        let compares = matches!(policy.balance, Balance::Choices(2..));
        Self {
            policy: Arc::clone(policy),
            load: if compares { vec![0; policy.to.count as usize] } else { vec![] },
            board: vec![],
            board_until: None,
            deck: vec![],
            turn: 0,
            autoscaler: policy.autoscale.map(Autoscaler::new),
            circuit: Circuit::Closed { failures: 0 },
            savings: 0,
            calls: 0,
            extra: 0,
            most_tries: 0,
            sent: 0,
            payloads: 0,
            silent_since: None,
        }
    }

    /// The timeout of an attempt. After a long silence it is as long as that silence, so it doubles from one attempt to the next.
    pub(super) fn timeout(&self, now: LocalTime) -> Option<Duration> {
        let (timeout, silence) =
            (self.policy.timeout?, now.since(self.silent_since.unwrap_or(now)));
        let grows = self.policy.timeout_grows_after.is_some_and(|limit| limit <= silence);
        Some(if grows { timeout.max(silence.min(LONGEST)) } else { timeout })
    }

    pub(super) fn leads_to(&self, node: NodeId) -> bool {
        let to = &self.policy.to;
        (to.first..to.node(to.count)).contains(&node)
    }

    /// The server for an attempt. A hedge avoids the server of the first attempt, unless the key decides.
    pub(super) fn choose(&mut self, key: u32, avoid: Option<u32>, io: &mut Io<'_, '_>) -> u32 {
        let active =
            self.autoscaler.as_ref().map_or(self.policy.to.count, |autoscaler| autoscaler.active);
        let server = match self.policy.balance {
            _ if active == 1 => return 0,
            Balance::Key => return (key - 1) % active,
            Balance::Local => io.common.place % active,
            Balance::RoundRobin => {
                let server = self.turn % active;
                self.turn = server + 1;
                server
            }
            Balance::Choices(1) => io.ctx.below(active.into()) as u32,
            Balance::Choices(choices) => self.least_loaded(choices, active, io),
        };
        if avoid == Some(server) { (server + 1) % active } else { server }
    }

    fn least_loaded(&mut self, choices: u64, active: u32, io: &mut Io<'_, '_>) -> u32 {
        let (stale, now) = (self.policy.stale, io.now());
        if Duration::ZERO < stale && self.board_until.is_none_or(|until| until <= now) {
            self.board.clone_from(&self.load);
            self.board_until = Some(now + stale);
        }
        let load = if self.board.is_empty() { &self.load } else { &self.board };
        let load = &load[..active as usize];
        if u64::from(active) <= choices {
            let least = load.iter().min();
            let mut ties = (0..active).filter(|server| Some(&load[*server as usize]) == least);
            let drawn = io.ctx.below(ties.clone().count() as u64);
            return ties.nth(drawn as usize).unwrap_or(0);
        }
        if self.deck.len() != load.len() {
            self.deck = (0..active).collect();
        }
        // The first steps of a shuffle draw different servers, in a random order that also breaks ties.
        for place in 0..choices {
            let other = place + io.ctx.below(u64::from(active) - place);
            self.deck.swap(place as usize, other as usize);
        }
        let drawn = self.deck[..choices as usize].iter().copied();
        drawn.min_by_key(|server| load[*server as usize]).unwrap_or(0)
    }

    /// Counts an attempt that is sent. `number` is that of the route.
    pub(super) fn occupy(&mut self, server: u32, number: u64, io: &mut Io<'_, '_>) {
        self.sent += 1;
        self.silent_since.get_or_insert(io.now());
        if let Some(load) = self.load.get_mut(server as usize) {
            *load += 1;
        }
        if let Some(autoscaler) = &mut self.autoscaler {
            autoscaler.occupy(number, io);
        }
    }

    /// Counts an attempt that is answered or given up.
    pub(super) fn release(&mut self, server: u32, now: LocalTime) {
        if let Some(load) = self.load.get_mut(server as usize) {
            *load -= 1;
        }
        if let Some(autoscaler) = &mut self.autoscaler {
            autoscaler.release(now);
        }
    }

    pub(super) fn on_scale(&mut self, timer: Timer, number: u64, io: &mut Io<'_, '_>) {
        match &mut self.autoscaler {
            Some(autoscaler) if timer == Timer::Boot => autoscaler.on_boot(io),
            Some(autoscaler) => autoscaler.decide(number, io),
            None => {}
        }
    }

    /// Counts a call, which adds to the budget.
    pub(super) fn count_call(&mut self) {
        self.calls += 1;
        self.savings = self.savings.min(SAVINGS_MAX) + self.policy.retries.budget.unwrap_or(0);
    }

    /// Takes one retry or hedge from the budget, if it has one.
    pub(super) fn spend(&mut self) -> bool {
        let rest = self.savings.checked_sub(MILLION);
        self.savings = rest.unwrap_or(self.savings);
        rest.is_some() || self.policy.retries.budget.is_none()
    }

    pub(super) const fn is_closed(&self) -> bool {
        matches!(self.circuit, Circuit::Closed { .. })
    }

    pub(super) fn pass_breaker(&mut self, io: &mut Io<'_, '_>) -> Passage {
        match self.circuit {
            Circuit::Closed { .. } => Passage::Free,
            Circuit::Open { until } if until <= io.now() => {
                io.note(Note::BreakerHalfOpen);
                self.circuit = Circuit::HalfOpen { probes: 1 };
                Passage::Probe
            }
            Circuit::Open { .. } | Circuit::HalfOpen { .. } => {
                bug!(io.ctx, HALF_OPEN_PASSES_ALL, {
                    if let Circuit::HalfOpen { probes } = &mut self.circuit {
                        *probes += 1;
                        return Passage::Probe;
                    }
                });
                Passage::Blocked
            }
        }
    }

    /// Tells the breaker how an attempt ended. Only a probe can close it.
    pub(super) fn tell_breaker(&mut self, has_failed: bool, is_probe: bool, io: &mut Io<'_, '_>) {
        let Some(breaker) = self.policy.breaker else { return };
        let failures = match self.circuit {
            Circuit::Closed { failures } => failures + 1,
            Circuit::HalfOpen { .. } if is_probe => breaker.failures,
            Circuit::Open { .. } | Circuit::HalfOpen { .. } => return,
        };
        if has_failed && breaker.failures <= failures {
            io.note(Note::BreakerOpened);
            self.circuit = Circuit::Open { until: io.now() + breaker.pause };
            return;
        }
        if !self.is_closed() {
            io.note(Note::BreakerClosed);
        }
        self.circuit = Circuit::Closed { failures: if has_failed { failures } else { 0 } };
    }

    /// The bytes that went over this link, in both directions.
    pub(super) fn bytes(&self) -> u128 {
        let tariff = self.policy.tariff;
        u128::from(self.sent) * u128::from(tariff.sends)
            + u128::from(self.payloads) * u128::from(tariff.receives)
    }

    /// Their price, in billionths.
    pub(super) fn cost(&self) -> u128 {
        self.bytes() * u128::from(self.policy.tariff.price) / u128::from(MILLION)
    }
}
