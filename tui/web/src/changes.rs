//! Makes the changes that the user asks for in the page: by a click, or from the list of all faults.

use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::menu::Then;
use orrery_debugger::model::Model;
use orrery_explain::events::MarkKind;
use orrery_sim::NodeId;
use orrery_sim::plan::Action as Intervention;
use serde_json::Value as Json;

/// A request and a timeout show only in the event that follows, so the cursor goes on to that.
pub(crate) fn intervene(model: &mut Model, action: &Intervention<Json>) -> Result<(), String> {
    if matches!(action, Intervention::Cut(_) | Intervention::Clog(_)) {
        refuse_if_repeated(model, action)?;
    }
    model.try_intervene(action)?;
    if model.session().had_no_effect() && model.session().fault(model.cursor()).is_none() {
        return Err("This changes nothing at this moment. “Undo” takes it back.".into());
    }
    let effect = match action {
        Intervention::Request { .. } => MarkKind::Ask,
        Intervention::Fire { .. } => MarkKind::Timer,
        _ => return Ok(()),
    };
    model.make(1);
    let next = model.cursor() + 1;
    let now = model.session().view().time;
    if model.mark(next).is_some_and(|mark| mark.kind == effect && mark.time == now) {
        model.go(next);
    }
    Ok(())
}

/// Refuses a cut that changes no link. If n1 were isolated twice, one click on "Heal" would leave it isolated.
fn refuse_if_repeated(model: &Model, action: &Intervention<Json>) -> Result<(), String> {
    let fork = model.session().fork(action).map_err(|error| error.to_string())?;
    let before = model.session().view();
    let after = fork.view();
    if after.closed == before.closed && after.clogged == before.clogged {
        return Err("These links are cut already.".into());
    }
    Ok(())
}

/// Opens the list of all faults, for a node or else for the one that the debugger has selected.
pub(crate) fn open_menu(model: &mut Model, node: Option<NodeId>) {
    // An open prompt of the debugger would take the choice for itself.
    model.prompt = None;
    model.selected = node.unwrap_or(model.selected);
    model.is_pinned = node.is_some();
    model.open_menu();
}

/// Executes an entry of the open list, or closes all lists.
pub(crate) fn choose(model: &mut Model, entry: Option<usize>) -> Result<(), String> {
    let Some((menu, entry)) = model.menus.last_mut().zip(entry) else {
        model.menus.clear();
        return Ok(());
    };
    menu.chosen = entry;
    if let Some(Then::Do(action)) = menu.entries.get(entry).map(|entry| entry.then.clone()) {
        model.menus.clear();
        return intervene(model, &action);
    }
    model.act(Action::Accept);
    Ok(())
}
