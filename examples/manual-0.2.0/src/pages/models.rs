//! `docs/test/models.md`

use orrery::node::*;

use State::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Op {
    Place(u32),
    Cancel(u32),
    Track(u32),
}

impl Op {
    pub(super) fn order(self) -> u32 {
        let (Self::Place(order) | Self::Cancel(order) | Self::Track(order)) = self;
        order
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum State {
    Unknown,
    Placed,
    Shipping,
    Shipped,
    Cancelled,
}

/// What an operation can do to one order: the next states, each with its response.
pub(super) fn outcomes(state: State, op: Op) -> Vec<(State, State)> {
    // Workers move an order on at any time.
    let next = match (state, op) {
        (Unknown, Op::Cancel(_)) => vec![Cancelled],
        (Placed, Op::Cancel(_)) => vec![Cancelled, Shipping, Shipped],
        (Unknown, Op::Place(_)) | (Placed, _) => vec![Placed, Shipping, Shipped],
        (Shipping, _) => vec![Shipping, Shipped],
        _ => vec![state],
    };
    next.into_iter().map(|state| (state, state)).collect()
}

mod tickets {
    use orrery::node::*;
    use orrery::prelude::*;

    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    enum Op {
        Buy,
        Count,
    }

    #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
    enum Output {
        Ticket(u64),
        Sold(u64),
    }

    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Selling;

    protocol!(Selling { Operation = Op, Output = Output });

    #[derive(Clone, Default, Serialize)]
    struct Office;

    impl Node for Office {
        type Protocol = Selling;

        fn on_start(_start: Start<'_, Selling>, _ctx: &mut Context<'_, Selling>) -> Self {
            Self::default()
        }

        fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Selling>) {}
    }

    fn test() -> PropertyTest<Office> {
        orrery::sweep::<Office>(())
            .linearizable(model::deterministic("tickets", 0, |sold: &mut u64, op: &Op| match op {
                Op::Buy => {
                    *sold += 1;
                    Output::Ticket(*sold)
                }
                Op::Count => Output::Sold(*sold),
            }))
    }
}
