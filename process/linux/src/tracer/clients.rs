//! The processes that turn operations into requests. Each reads a line, and prints its reply.

use orrery_kernel::{Effect, Fd};
use orrery_sim::erased::AnyData;
use orrery_sim::{Ending, OperationId};

use super::Tracer;
use super::call::Result;
use super::process::{Id, ending};
use crate::{Cause, End, Source};

#[derive(Default)]
pub(super) struct Clients {
    requests: Vec<(OperationId, String)>,
    all: Vec<Client>,
}

struct Client {
    process: Id,
    /// Our end of its standard input, and what has not fitted into that yet.
    input: Fd,
    unsent: Vec<u8>,
    output: Fd,
    operation: Option<OperationId>,
}

impl Clients {
    pub(super) fn add_request(&mut self, id: OperationId, line: String) {
        self.requests.push((id, line));
    }
}

impl Tracer {
    pub(super) fn assign_requests(&mut self) -> Result {
        for (id, line) in std::mem::take(&mut self.clients.requests) {
            let Some(command) = self.spec.client.clone() else {
                self.kernel.outbox.push(Effect::Answer(id, Ending::Elsewhere(None)));
                continue;
            };
            let mut client =
                match self.clients.all.iter().position(|client| client.operation.is_none()) {
                    Some(idle) => self.clients.all.remove(idle),
                    None => self.start_client(&command)?,
                };
            client.operation = Some(id);
            client.unsent.extend((line + "\n").bytes());
            self.clients.all.push(client);
        }
        Ok(())
    }

    fn start_client(&mut self, command: &str) -> Result<Client> {
        let [far, input] = self.kernel.pipe()?;
        let output = self.add_terminal(None);
        let errors = self.add_terminal(Some(Source::Client));
        let process = self.start_process(command, [far, output, errors])?;
        Ok(Client { process, input, unsent: vec![], output, operation: None })
    }

    pub(super) fn feed_clients(&mut self) {
        for client in self.clients.all.iter_mut().filter(|client| !client.unsent.is_empty()) {
            if let Ok(count) = self.kernel.send(client.input, &client.unsent, None) {
                client.unsent.drain(..count);
            }
        }
    }

    pub(super) fn take_reply(&mut self, output: Fd, line: String) {
        let client = self.clients.all.iter_mut().find(|client| client.output == output);
        match client.and_then(|client| client.operation.take()) {
            Some(id) => self.kernel.outbox.push(Effect::Answer(id, Ending::Ok(AnyData::new(line)))),
            None => self.add_line(Source::Client, line),
        }
    }

    /// Notes the end of a process, which may be a client.
    pub(super) fn end_client(&mut self, process: Id, status: i32) -> Result {
        let Some(place) = self.clients.all.iter().position(|client| client.process == process)
        else {
            return Ok(());
        };
        let client = self.clients.all.remove(place);
        self.kernel.close(client.input);
        if client.operation.is_some() {
            let reason = format!("its client {} before it had printed a reply", ending(status).0);
            return Err(End::new(Cause::ClientFailed, reason).into());
        }
        Ok(())
    }
}
