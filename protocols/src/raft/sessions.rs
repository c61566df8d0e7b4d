//! The expiry of client sessions (dissertation, §6.3). Servers must end a session at the same position of the log.
//! Otherwise, a retry could take effect on only some of them. So a leader decides by its own clock, and all servers
//! follow its log entry.

use orrery_sim::{ClientId, Context, bug};

use crate::shared::kv::{Command, Execution};

use super::bugs::{EXECUTES_RETRY, EXPIRES_BY_OWN_CLOCK};
use super::{Payload, Raft, Server};

impl Server {
    /// Executes a committed command. Only a command ends a session, and a retry has no effect (§8).
    pub(super) fn execute(&mut self, command: &Command, ctx: &Context<'_, Raft>) -> Execution {
        bug!(ctx, EXPIRES_BY_OWN_CLOCK, {
            for (client, through) in self.idle_sessions(ctx) {
                self.state_machine.expire(client, through);
            }
        });
        let mut execution = self.state_machine.execute(command);
        let Command::Client(request) = command else { return execution };
        bug!(ctx, EXECUTES_RETRY, {
            if !execution.took_effect {
                execution = self.state_machine.perform(request);
            }
        });
        if self.settings.session_timeout.is_some() {
            self.sessions_used.insert(request.id.client, ctx.now());
        }
        execution
    }

    /// A leader proposes the end of the sessions that were not used for `session_timeout`.
    pub(super) fn expire_sessions(&mut self, ctx: &mut Context<'_, Raft>) {
        for (client, through) in self.idle_sessions(ctx) {
            ctx.probe("session-expired");
            // Not again before this had time to be committed.
            self.sessions_used.insert(client, ctx.now());
            self.append_own(Payload::Command(Command::ExpireSession { client, through }), ctx);
        }
    }

    /// The sessions that were not used for `session_timeout` by this server's clock, each with its last operation.
    fn idle_sessions(&mut self, ctx: &Context<'_, Raft>) -> Vec<(ClientId, u64)> {
        let Some(timeout) = self.settings.session_timeout else { return vec![] };
        let now = ctx.now();
        let sessions = self.state_machine.sessions();
        // One that came with a snapshot counts as used when it is first looked at.
        let idle = sessions.filter(|(client, _)| {
            timeout <= now.since(*self.sessions_used.entry(*client).or_insert(now))
        });
        idle.collect()
    }
}
