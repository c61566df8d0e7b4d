//! The debugger, without a terminal. One program, since each links everything.

mod actions;
mod audience;
mod console;
mod dashboard;
mod figure;
mod free_play;
mod going_on;
mod lesson;
mod pictures;
mod predict;
mod properties;
mod protocol_figures;
mod runs;
mod screens;
mod selection;
mod shortcuts;
mod stories;
mod story_report;
mod story_room;
mod story_screen;
mod story_view;
mod support;
mod travel;
mod true_picture;
mod wording;
