//! Implements [`Model`] for nodes.

use std::rc::Rc;
use std::sync::Arc;

use orrery_explore::{Fingerprint, Model, Property};
use orrery_sim::alone::{Choices, LoneNode};
use orrery_sim::client::HistoryKind;
use orrery_sim::context::Ending;
use orrery_sim::ledger::Family;
use orrery_sim::{Node, NodeId, OperationId, ProcessId, Protocol};

use super::action::{Action, Budget, Event};
use super::judge::{Broken, PANIC, Scene};
use super::outcome::{Done, KEPT, Outcome};
use super::state::{Answer, Letter, NodesState};
use super::told::{self, ExploredEvent};
use super::{Demand, ExploreError, Nodes, View, Wire};

impl<N: Node + Clone + 'static> Model for Nodes<N> {
    type State = NodesState<N>;
    type Action = Action<N::Protocol>;

    /// All states after the start of all nodes, for every possible draw; or the state of the world that the nodes come
    /// from.
    ///
    /// Earlier results are forgotten here. So the explorer runs all handlers and monitors again when it repeats a path,
    /// and notices those that are not pure.
    fn initial(&self) -> Vec<NodesState<N>> {
        self.outcomes.clear();
        self.drawn_outcomes.set(0);
        self.draws.begin();
        let mut first = NodesState {
            sites: self.sites.clone(),
            wire: Vec::new(),
            asked: self.tasks.iter().map(|task| task.operation.is_none()).collect(),
            answers: vec![None; self.tasks.len()].into(),
            left: self.faults,
            timers_left: self.timers,
            judged: self.judge.as_ref().map(super::judge::Judge::begin),
            broken: None,
            reached: 0,
            representative: None,
        };
        for letter in &self.letters {
            first.put(Rc::clone(letter), self.wire_of(letter.from, letter.to));
        }
        let mut states = vec![first];
        if self.is_under_way {
            return states;
        }
        for id in NodeId::all(self.sites.len() as u32) {
            let mut next = Vec::new();
            for state in states {
                if KEPT < next.len() {
                    self.draws.leave_out(id);
                    break;
                }
                let mut actions = Vec::new();
                let start = Action::new(id, Event::Start { survivors: 0 });
                self.branch(&state, start, &mut actions);
                next.extend(actions.iter().map(|action| {
                    let mut state = state.clone();
                    self.step(&mut state, action);
                    state
                }));
            }
            states = next;
        }
        states
    }

    fn actions(&self, state: &NodesState<N>, actions: &mut Vec<Action<N::Protocol>>) {
        // The exploration already has its result: a failure, or none.
        if self.trouble.borrow().is_some() || state.broken().is_some() || self.draws.is_spent() {
            return;
        }
        self.on_the_wire(state, actions);
        for (number, placed) in state.sites.iter().enumerate() {
            self.at_node(state, NodeId(number as u32 + 1), &placed.site, actions);
        }
        self.of_clients(state, actions);
    }

    fn step(&self, state: &mut NodesState<N>, action: &Action<N::Protocol>) {
        self.draws.count_step();
        match action.event.budget() {
            Some(Budget::Drops) => state.left.drops -= 1,
            Some(Budget::Duplicates) => state.left.duplicates -= 1,
            Some(Budget::Crashes) => state.left.crashes -= 1,
            Some(Budget::Timers) => state.timers_left = state.timers_left.map(|left| left - 1),
            None => {}
        }
        match &action.event {
            Event::Deliver { from, message } | Event::Drop { from, message } => {
                state.remove(action.node, *from, message);
            }
            Event::Ask(number) => Rc::make_mut(&mut state.asked)[*number] = true,
            Event::Duplicate { .. }
            | Event::Timer(_)
            | Event::Synced
            | Event::Crash
            | Event::Start { .. } => {}
        }
        if matches!(action.event, Event::Drop { .. }) {
            return;
        }
        let outcomes = self.outcomes(state, action);
        if let Ok(place) = outcomes.binary_search_by(|outcome| outcome.drawn.cmp(&action.drawn)) {
            return self.apply(state, action, &outcomes[place]);
        }
        // The action was not listed for this state, or its handler is not pure.
        let choices = Choices::new(action.drawn.clone());
        if let Some(outcome) = self.run(&state.sites[action.node.index()], action, &choices) {
            self.apply(state, action, &outcome);
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let questions = self.questions.iter().map(|(demand, name, holds)| {
            let holds = Arc::clone(holds);
            let holds = move |_: &Self, state: &NodesState<N>| holds(&View { state });
            match demand {
                Demand::Always => Property::always(name, holds),
                Demand::Sometimes => Property::sometimes(name, holds),
                Demand::Eventually => Property::eventually(name, holds),
            }
        });
        let rules = self.judge.iter().flat_map(super::judge::Judge::rules);
        let rules = rules.chain(self.judge.iter().map(|_| String::from(PANIC))).map(|rule| {
            Property::always(rule.clone(), move |_: &Self, state: &NodesState<N>| {
                state.broken().is_none_or(|broken| broken.rule != rule)
            })
        });
        let mut properties: Vec<_> = questions.chain(rules).collect();
        if self.seeks_cycles {
            properties.extend(self.goal_properties());
        }
        properties
    }

    fn canonicalize(&self, state: &mut NodesState<N>) {
        state.representative = self.representative(state).as_ref().map(Fingerprint::of);
    }
}

/// The responses to operations, by index.
type Answers<P> = Vec<(usize, Ending<<P as Protocol>::Output>)>;

impl<N: Node + Clone + 'static> Nodes<N> {
    pub(super) fn wire_of(&self, from: NodeId, to: NodeId) -> Wire {
        if self.in_order.contains(&(from, to)) { Wire::InOrder } else { self.wire }
    }

    /// The operations that clients can invoke.
    pub(super) fn of_clients(&self, state: &NodesState<N>, actions: &mut Vec<Action<N::Protocol>>) {
        for number in (0..self.tasks.len()).filter(|number| self.may_ask(state, *number)) {
            let up = |node: &&NodeId| state.site(**node).node().is_some();
            for node in self.tasks[number].nodes.iter().filter(up) {
                self.branch(state, self.ask(state, *node, number), actions);
            }
        }
    }

    /// The request of the operation with this index, completed by the responses so far.
    fn ask(&self, state: &NodesState<N>, node: NodeId, number: usize) -> Action<N::Protocol> {
        let task = &self.tasks[number];
        if let Some(completion) = &self.completion
            && let Some(operation) = task.operation.clone()
            && let Some(judged) = &state.judged
        {
            let history = (&judged.history.entries).into();
            let operation = completion.complete(task.id.client, operation, history);
            return Action::ask_completed(node, number, operation);
        }
        Action::new(node, Event::Ask(number))
    }

    /// The actions on messages in flight.
    pub(super) fn on_the_wire(
        &self,
        state: &NodesState<N>,
        actions: &mut Vec<Action<N::Protocol>>,
    ) {
        for (place, letter) in state.wire.iter().enumerate() {
            let before = place.checked_sub(1).map(|before| &state.wire[before]);
            let is_next = before.is_none_or(|before| match self.wire_of(letter.from, letter.to) {
                Wire::InOrder => before.link() != letter.link(),
                // One of several equal messages stands for all.
                Wire::Unordered => before != letter,
            });
            if !is_next {
                continue;
            }
            let Letter { to, from, digest, ref message, .. } = **letter;
            let action = |event| Action::with_content(to, event, digest);
            self.branch(state, action(Event::Deliver { from, message: message.clone() }), actions);
            if 0 < state.left.duplicates && state.site(to).node().is_some() {
                let duplicate = Event::Duplicate { from, message: message.clone() };
                self.branch(state, action(duplicate), actions);
            }
            if 0 < state.left.drops {
                actions.push(action(Event::Drop { from, message: message.clone() }));
            }
        }
    }

    /// The actions that are possible at a node alone.
    pub(super) fn at_node(
        &self,
        state: &NodesState<N>,
        id: NodeId,
        site: &LoneNode<N>,
        actions: &mut Vec<Action<N::Protocol>>,
    ) {
        if site.node().is_none() {
            if !self.restarts {
                return;
            }
            for survivors in 0..=site.journal().unsynced().len() {
                self.branch(state, Action::new(id, Event::Start { survivors }), actions);
            }
            return;
        }
        if state.timers_left != Some(0) {
            for timer in site.timers() {
                self.branch(state, Action::new(id, Event::Timer(timer.clone())), actions);
            }
        }
        if site.next_synced().is_some() {
            self.branch(state, Action::new(id, Event::Synced), actions);
        }
        let down = state.sites.iter().filter(|placed| placed.site.node().is_none());
        let is_down = |id: NodeId| state.sites[id.index()].site.node().is_none();
        if state.left.crashes > 0
            && down.count() < self.down_at_most as usize
            && self.groups.tolerates(id, Family::Crash)
            && self.groups.can_spare(id, &is_down)
        {
            self.branch(state, Action::new(id, Event::Crash), actions);
        }
    }

    /// Changes `state` by the outcome of `action`, and checks the step.
    fn apply(&self, state: &mut NodesState<N>, action: &Action<N::Protocol>, outcome: &Outcome<N>) {
        let Done { placed, sent, notes, answers, visible } = match &outcome.done {
            Ok(done) => done,
            Err(panic) => return self.panicked(state, action.node, panic),
        };
        let answers = self.awaited(state, answers);
        let before = std::mem::replace(&mut state.sites[action.node.index()], Rc::clone(placed));
        if let (Some(judge), Some(judged)) = (&self.judge, &state.judged) {
            let key =
                answers.iter().fold(*visible, |key, (answer, _)| Fingerprint::of(&(key, answer)));
            let scene = Scene::new(&state.sites, &before, sent, key);
            let tell = || self.told(state, &before.site, action, notes.clone(), &answers);
            let (judged, broken) = judge.after(judged, &scene, tell);
            (state.judged, state.broken) = (Some(judged), broken);
            self.note_goals(state);
        }
        for letter in sent {
            state.put(Rc::clone(letter), self.wire_of(letter.from, letter.to));
        }
        for (number, ending) in answers {
            Rc::make_mut(&mut state.answers)[number] = Some(Answer::new(ending));
        }
    }

    /// Records a panic of a node's code, as a violation if monitors check the states.
    fn panicked(&self, state: &mut NodesState<N>, node: NodeId, panic: &str) {
        if self.judge.is_some() {
            let facts = vec![format!("{node} panicked: {panic}")];
            state.broken = Some(Rc::new(Broken { rule: String::from(PANIC), facts }));
        } else {
            let mut trouble = self.trouble.borrow_mut();
            trouble.get_or_insert(ExploreError::Panicked { node, panic: String::from(panic) });
        }
    }

    /// Whether the client may invoke this operation now. Its previous operation must have ended.
    pub(super) fn may_ask(&self, state: &NodesState<N>, number: usize) -> bool {
        let has_ended =
            |before: usize| state.answers[before].as_ref().is_some_and(|answer| answer.is_last());
        !state.asked[number] && self.tasks[number].after.is_none_or(has_ended)
    }

    /// The responses that a client waits for. After a redirect, the client still waits.
    fn awaited(
        &self,
        state: &NodesState<N>,
        answers: &[(OperationId, Ending<<N::Protocol as Protocol>::Output>)],
    ) -> Answers<N::Protocol> {
        let mut awaited = Answers::<N::Protocol>::new();
        for (operation, ending) in answers {
            let Some(number) = self.tasks.iter().position(|task| task.id == *operation) else {
                continue;
            };
            let is_over = state.answers[number].as_ref().is_some_and(|answer| answer.is_last())
                || awaited.iter().any(|(other, _)| *other == number);
            if state.asked[number] && !is_over {
                awaited.push((number, ending.clone()));
            }
        }
        awaited
    }

    /// The event with which monitors see `action`. `before` is its node before it.
    fn told(
        &self,
        state: &NodesState<N>,
        before: &LoneNode<N>,
        action: &Action<N::Protocol>,
        notes: Vec<<N::Protocol as Protocol>::Note>,
        answers: &Answers<N::Protocol>,
    ) -> ExploredEvent<N::Protocol> {
        let node = action.node;
        let is_up = before.node().is_some();
        let mut asked_and_got = Vec::new();
        let event = match &action.event {
            Event::Deliver { from, message } | Event::Drop { from, message } => {
                told::arrival(*from, node, message, false, is_up)
            }
            Event::Duplicate { from, message } => told::arrival(*from, node, message, true, is_up),
            Event::Timer(timer) => {
                orrery_sim::step::Event::Timer { node, timer: timer.clone(), is_waiting: false }
            }
            Event::Synced => told::synced(node, before.next_synced().unwrap_or_default()),
            Event::Ask(number) => match self.operation_of(action) {
                Some(operation) => {
                    let id = self.tasks[*number].id;
                    let invoke = HistoryKind::Invoke(operation.clone());
                    asked_and_got.push((id, self.process(state, *number), invoke));
                    told::asked(node, id, operation)
                }
                None => told::action_event("request", node),
            },
            Event::Crash => told::action_event("crash", node),
            Event::Start { .. } => told::action_event("restart", node),
        };
        for (number, ending) in answers {
            let what = match ending {
                Ending::Ok(output) => HistoryKind::Ok(output.clone()),
                Ending::Fail => HistoryKind::Fail,
                Ending::Unknown => HistoryKind::Info,
                Ending::Elsewhere(_) | Ending::HandedOver(_) => continue,
            };
            asked_and_got.push((self.tasks[*number].id, self.process(state, *number), what));
        }
        let is_handled = is_up && !matches!(action.event, Event::Crash)
            || matches!(action.event, Event::Start { .. });
        ExploredEvent { node, event, is_handled, notes, asked_and_got }
    }

    /// The process of the client in an operation. Each operation with an unknown outcome is followed by a new process.
    fn process(&self, state: &NodesState<N>, number: usize) -> ProcessId {
        let task = &self.tasks[number];
        let earlier = self.tasks.iter().zip(&*state.answers).take(number);
        let given_up = earlier.filter(|(other, answer)| {
            let ending = answer.as_ref().map(|answer| &answer.ending);
            other.id.client == task.id.client && matches!(ending, Some(Ending::Unknown))
        });
        ProcessId(task.process.0 + given_up.count() as u32 * self.clients)
    }

    /// Adds `action` once for every possible combination of its handler's draws.
    pub(super) fn branch(
        &self,
        state: &NodesState<N>,
        action: Action<N::Protocol>,
        actions: &mut Vec<Action<N::Protocol>>,
    ) {
        if actions.len() > self.draws.actions {
            return self.draws.leave_out(action.node);
        }
        let outcomes = self.outcomes(state, &action);
        // Most handlers draw nothing, and then the action need not be copied.
        let Some((last, others)) = outcomes.split_last() else { return };
        for outcome in others {
            self.draws.spend(action.node, 1);
            actions.push(Action { drawn: outcome.drawn.clone(), ..action.clone() });
        }
        actions.push(Action { drawn: last.drawn.clone(), ..action });
    }
}
