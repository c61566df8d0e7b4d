//! Viewing: describes a run as text, figures and files, and moves through it. A folder imports only those above it in this table.
//!
//! | folder | job |
//! |---|---|
//! | `events` | describes single events and states, and follows messages; all views take their words from here |
//! | `figure` | lays out the nodes' sketches |
//! | `trace` | lists the events that led to a failure |
//! | `report` | sums up a run, and says whether it was safe and made progress |
//! | `story_view` | gives each line of the report an event, so that a user can step through it |
//! | `session` | the cursor through which the debugger and the exports see a run |
//! | `live` | the session of a run that is made while somebody looks at it |
//! | `recording` | a run as a file, and the session that reads it |

pub(crate) mod events;
pub mod figure;
pub mod live;
pub mod recording;
pub(crate) mod report;
pub(crate) mod session;
pub(crate) mod story_view;
pub mod trace;
