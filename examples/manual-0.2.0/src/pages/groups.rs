//! `docs/test/groups.md`

use orrery::node::*;
use orrery::prelude::*;

use super::models::State::Unknown;
use super::models::{Op, State, outcomes};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Shop;

protocol!(Shop { Config = Option<Mistake>, Message = Message, Operation = Op, Output = State });

type Ctx<'a> = Context<'a, Shop>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Mistake;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Execute(OperationId, Op),
}

#[derive(Clone, Serialize)]
struct Api;

impl Node for Api {
    type Protocol = Shop;

    fn on_start(_start: Start<'_, Shop>, _ctx: &mut Context<'_, Shop>) -> Self {
        Self
    }

    fn on_message(&mut self, _from: NodeId, _message: Message, _ctx: &mut Context<'_, Shop>) {}

    fn on_operation(&mut self, id: OperationId, op: Op, ctx: &mut Ctx<'_>) {
        ctx.send(ctx.node("db"), Message::Execute(id, op));
    }
}

#[derive(Clone, Serialize)]
struct Database;

type Worker = Database;
type Carrier = Database;

impl Database {
    fn is_settled(&self) -> bool {
        true
    }

    fn check_parcels(&self) -> Result<(), String> {
        Ok(())
    }
}

impl Node for Database {
    type Protocol = Shop;

    fn on_start(_start: Start<'_, Shop>, _ctx: &mut Context<'_, Shop>) -> Self {
        Self
    }

    fn on_message(&mut self, _from: NodeId, _message: Message, _ctx: &mut Context<'_, Shop>) {}
}

fn shop(mistake: Option<Mistake>) -> PropertyTest<Member<Shop>> {
    let operations = prop_oneof![
        (1..=8u32).prop_map(Op::Place),
        (1..=4u32).prop_map(Op::Cancel),
        (1..=8u32).prop_map(Op::Track),
    ];
    let order = model::nondeterministic("order", Unknown, |state, op| outcomes(*state, *op));
    orrery::sweep_groups::<Shop>(mistake)
        .group::<Api>("api", 2)
        .group::<Database>("db", 1)
        .group::<Worker>("worker", 2)
        .group::<Carrier>("carrier", 1)
        .faults_of("carrier", faults::none())
        .clients_ask("api")
        .clients(3, operations)
        .reads(|op| matches!(op, Op::Track(_)))
        .linearizable(order.per_key(|op| op.order()))
        .always("one parcel", |w| w.group("carrier").try_for_each(Carrier::check_parcels))
        .after_heal("no open orders", secs(3), |w| w.group("db").any(Database::is_settled))
}
