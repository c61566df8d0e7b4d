//! A document of `loro` as a replica.

use std::fmt::Debug;

use loro::{ExportMode, Frontiers, ID, LoroDoc, UndoManager};
use orrery_sim::NodeId;
use serde::Serialize;

use crate::editing;
use crate::edits::Edit;
use crate::replicas::{Error, Library, Outcome, State, Update, Updates};

pub const EDITS: &str = "edits succeed";
pub const UPDATES: &str = "updates are imported";
pub const MERGES: &str = "snapshots of others are imported";
pub const SAVES: &str = "snapshots are exported";
pub const LOADS: &str = "a new document imports a snapshot";
pub const NONE_PENDING: &str = "no update is pending once its causes are there";

/// How much history a snapshot has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum History {
    Full,
    /// It may begin at an update that no later import is concurrent with, as the library requires.
    SinceStable,
    /// A wrong use: it begins at the latest version, although concurrent updates may still arrive.
    SinceLatest,
}

/// When a document gets its undo manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Undo {
    Never,
    BeforeLoading,
    AfterLoading,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Use {
    pub history: History,
    pub undo: Undo,
}

pub struct Document {
    doc: LoroDoc,
    undo: Option<UndoManager>,
    usage: Use,
}

impl Document {
    pub fn is_shallow(&self) -> bool {
        self.doc.is_shallow()
    }

    /// Where the history of a snapshot begins. `None` keeps all that the document has.
    fn root(&self, stable: Option<&Update<Edit>>) -> Option<Frontiers> {
        match self.usage.history {
            History::Full => None,
            History::SinceLatest => Some(self.doc.oplog_frontiers()),
            History::SinceStable => {
                let last = last_operation(&stable?.bytes);
                let is_forgotten = self.doc.shallow_since_vv().to_vv().includes_id(last);
                (!is_forgotten).then(|| Frontiers::from_id(last))
            }
        }
    }
}

fn last_operation(update: &[u8]) -> ID {
    let about = LoroDoc::decode_import_blob_meta(update, false).expect("the library wrote it");
    let (peer, end) = about.partial_end_vv.iter().next().expect("an update has an author");
    ID::new(*peer, end - 1)
}

fn violates<E: Debug>(property: &'static str) -> impl Fn(E) -> Error {
    move |error| Error { property, text: format!("{error:?}") }
}

impl Library for Document {
    type Config = Use;
    type Edit = Edit;

    fn new(usage: Use, id: NodeId, incarnation: u32) -> Self {
        // The library would draw a random id. It advises a new one for each session.
        let doc = LoroDoc::new();
        doc.set_peer_id(u64::from(incarnation * 10 + id.0)).expect("the id is valid");
        let undo = (usage.undo != Undo::Never).then(|| UndoManager::new(&doc));
        Self { doc, undo, usage }
    }

    fn edit(&mut self, edit: &Edit) -> Outcome<Option<Vec<u8>>> {
        let before = self.doc.oplog_vv();
        let made = match (*edit, &mut self.undo) {
            (Edit::Change(parent, change), _) => editing::make(&self.doc, parent, change),
            (Edit::Undo, Some(undo)) => undo.undo().map(drop),
            (Edit::Redo, Some(undo)) => undo.redo().map(drop),
            (Edit::Undo | Edit::Redo, None) => Ok(()),
        };
        made.map_err(violates(EDITS))?;
        self.doc.commit();
        if self.doc.oplog_vv() == before {
            return Ok(None);
        }
        self.doc.export(ExportMode::updates(&before)).map(Some).map_err(violates(EDITS))
    }

    fn apply(&mut self, update: &[u8]) -> Outcome<()> {
        self.doc.import(update).map(drop).map_err(violates(UPDATES))
    }

    /// A snapshot lacks the updates that wait for others, so these are a second part.
    fn save(&self, stable: Option<&Update<Edit>>) -> Outcome<State> {
        let mode =
            self.root(stable).map_or(ExportMode::Snapshot, ExportMode::shallow_snapshot_owned);
        let mut state = vec![self.doc.export(mode).map_err(violates(SAVES))?];
        state.extend(self.doc.export_pending_updates().map_err(violates(SAVES))?);
        Ok(state)
    }

    fn load(&mut self, state: &State) -> Outcome<()> {
        for part in state {
            self.doc.import(part).map_err(violates(LOADS))?;
        }
        if self.usage.undo == Undo::AfterLoading {
            self.undo = Some(UndoManager::new(&self.doc));
        }
        Ok(())
    }

    fn merge(&mut self, state: &State) -> Outcome<()> {
        self.doc.import_batch(state).map(drop).map_err(violates(MERGES))
    }

    fn value(&self) -> String {
        let mut value = serde_json::json!([
            self.doc.get_text("text").get_richtext_value(),
            self.doc.get_movable_list("list").get_deep_value(),
            self.doc.get_map("map").get_deep_value(),
            self.doc.get_map("mergeable").get_deep_value(),
            self.doc.get_tree("tree").get_value_with_meta(),
        ]);
        value.sort_all_objects();
        value.to_string()
    }

    fn check(&self, _: &Updates<Edit>) -> Outcome<()> {
        match self.doc.export_pending_updates().map_err(violates(SAVES))? {
            None => Ok(()),
            Some(_) => Err(Error { property: NONE_PENDING, text: String::from("one is pending") }),
        }
    }
}

impl Drop for Document {
    /// A panic poisons the locks of the document. Dropping it would then panic again, which aborts the process.
    fn drop(&mut self) {
        if std::thread::panicking() {
            std::mem::forget((self.doc.clone(), self.undo.take()));
        }
    }
}
