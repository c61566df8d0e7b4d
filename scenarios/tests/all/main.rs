//! Tests in one program: each program links everything.

mod agreement;
mod aimed;
mod answers;
mod broadcast_clocks_byzantine;
mod catalogue;
mod conformance;
mod damage;
mod explore;
mod golden;
mod lasting;
mod lessons;
mod monitors;
mod rare;
mod recordings;
mod reference;
mod schema;
mod shrunk;
mod time_travel;
