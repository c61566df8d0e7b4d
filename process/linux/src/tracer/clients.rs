//! The processes that turn operations into requests. Each reads a line, and prints its reply.

use std::time::Duration;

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
    /// Its end of the input, and its last request. These tell whether it has ended before it read that.
    far: Fd,
    request: String,
    has_replied: bool,
}

impl Clients {
    pub(super) fn has(&self, process: Id) -> bool {
        self.all.iter().any(|client| client.process == process)
    }

    pub(super) fn is_idle(&self, process: Id) -> bool {
        self.all.iter().any(|client| client.process == process && client.operation.is_none())
    }

    pub(super) fn add_request(&mut self, id: OperationId, line: String) {
        self.requests.push((id, line));
    }
}

impl Tracer {
    /// Until when requests are kept back, if any are.
    pub(super) fn requests_due(&self) -> Option<Duration> {
        if self.clients.requests.is_empty() { None } else { self.clock.start_of_clients() }
    }

    pub(super) fn assign_requests(&mut self) -> Result {
        if self.requests_due().is_some() {
            return Ok(());
        }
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
            client.unsent.extend(format!("{line}\n").bytes());
            client.request = line;
            self.clients.all.push(client);
        }
        Ok(())
    }

    fn start_client(&mut self, command: &str) -> Result<Client> {
        let [far, input] = self.kernel.pipe()?;
        let output = self.add_terminal(None);
        let errors = self.add_terminal(Some(Source::Client));
        self.set_isolated(self.spec.isolates_client);
        let process = self.start_process(command, [far, output, errors])?;
        self.retain(far);
        Ok(Client {
            process,
            input,
            unsent: vec![],
            output,
            operation: None,
            far,
            request: String::new(),
            has_replied: false,
        })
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
        if let Some(client) = client
            && let Some(id) = client.operation.take()
        {
            client.has_replied = true;
            self.kernel.outbox.push(Effect::Answer(id, Ending::Ok(AnyData::new(line))));
        } else {
            self.add_line(Source::Client, line);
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
        let unread = self.kernel.unread(client.far)? + client.unsent.len();
        self.release(client.far);
        let Some(id) = client.operation else { return Ok(()) };
        // A client that ends after each reply may have got the next request on its way out.
        if status == 0 && client.has_replied && unread > client.request.len() {
            self.clients.add_request(id, client.request);
            return Ok(());
        }
        let reason = format!("its client {} before it had printed a reply", ending(status).0);
        Err(End::new(Cause::ClientFailed, reason).into())
    }
}
