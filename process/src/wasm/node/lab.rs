//! Takes the turns of a node of a Go lab.

use orrery_sim::Digest;
use serde_json::json;

use super::{Input, Node, Shared};
use crate::breach::Breach;
use crate::wire::{Line, ORRERY, Output};

/// After a timer without effects, the next one takes at least so many nanoseconds. A loop that polls would flood the run otherwise.
/// The program still wakes at each of its deadlines. Only its messages leave later.
const POLL: u64 = 25_000_000;
/// As on a real system, a sleep has a least length. Some solutions poll every few nanoseconds.
const TICK: u64 = 1_000_000;
/// The wall clocks of neighbours differ by so many nanoseconds, because some solutions seed their timeouts with the second.
const CLOCK_GAP: i64 = 100_000_000_000;

/// The seed of a server's random numbers. It does not depend on earlier events, so that shrinking can remove these.
pub(super) fn seed(init: &Input) -> u64 {
    let body = init.body.parse();
    let parts = (body["config"]["seed"].as_u64(), body["restarts"].as_u64(), &init.dest);
    Digest::of(&parts).unwrap_or_default().bits() as u64
}

impl Node {
    pub(super) fn serve_lab(
        &mut self,
        shared: &Shared,
        input: &Input,
        output: &mut Output,
    ) -> Result<(), Breach> {
        while let Some(after) = self.instance.timeout().map(|after| after.max(TICK))
            && self.reached.saturating_add_unsigned(after) <= input.now
        {
            self.reach(self.reached.saturating_add_unsigned(after));
            self.instance.expire();
            self.run(shared, output)?;
        }
        self.reach(input.now);
        if input.src == ORRERY {
            self.timer = None;
        } else {
            if !output.lines.is_empty() {
                output
                    .lines
                    .insert(0, self.line(ORRERY, json!({"type": "note", "name": "overdue"})));
            }
            let line = if self.is_first_turn {
                let mut init = input.body.parse();
                self.is_get_state_silent = init["config"]["silent_get_state"] == true;
                init["now"] = input.now.into();
                input.without_stamp(&init.to_string())
            } else {
                input.without_stamp(&input.body.0)
            };
            self.instance.send(line.as_bytes());
            self.run(shared, output)?;
        }
        let (is_polling, count) =
            (input.src == ORRERY && output.lines.is_empty(), output.lines.len());
        let printed = output.stderr.len();
        // An empty line asks for the server's state. If `GetState` blocks, a second one gets the rest.
        for _ in 0..2 {
            if !output.lines[count..].iter().any(Line::ends_turn) {
                self.instance.send(b"\n");
                self.run(shared, output)?;
            }
        }
        if self.is_get_state_silent {
            output.stderr.truncate(printed);
        }
        let timer = self.move_timer(input.now, if is_polling { POLL } else { TICK });
        output.lines.extend(timer.map(|effect| self.line(ORRERY, effect)));
        Ok(())
    }

    fn reach(&mut self, time: i64) {
        let number: i64 = self.name[1..].parse().unwrap_or(0);
        self.reached = time;
        self.instance.set_clock(time.saturating_add(number * CLOCK_GAP));
    }
}
