//! What a test and a node's process send each other: first a [`Launch`], and then a [`Request`] and a [`Reply`] for each event.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use orrery_kernel::wire::{Bytes, Flow, Inode, Item, Packet, Payload, Record, Scope};
use orrery_kernel::{Boot, Clocks, Content, Effect, Entry, Input, Receipt, Recovered, Tree};
use orrery_run::support::panics::NodeFailure;
use orrery_sim::erased::AnyData;
use orrery_sim::groups::{Groups, NodeGroup};
use orrery_sim::journal::DiskError;
use orrery_sim::{ClientId, Ending, NodeId, OperationId, Position};

use super::codec::{Codec, by_conversion, for_enum, for_struct};
use super::value::Value;
use crate::runner::Turn;
use crate::stack::{Frame, Stack};

/// The value is the configuration.
pub(super) type Launch = (Boot, Value);

pub(super) enum Request {
    Turn(Clocks, Vec<Input>),
    /// Asks what the threads wait for.
    Threads,
    /// The answer to [`Reply::Addresses`], if the test knows it.
    Stack(Option<Stack>),
}

pub(super) enum Reply {
    Turn(Turn<Value>),
    Failure(NodeFailure),
    Threads(Vec<String>),
    /// Asks for the stack that has these return addresses.
    Addresses(Vec<usize>),
    /// A stack that the test did not know.
    Stack(Vec<usize>, Stack),
}

/// Turns an operation or an output into a [`Value`] before it is sent, or back afterwards.
pub(super) type Convert = fn(&AnyData) -> Result<AnyData, String>;

pub(super) fn convert_operations(inputs: &mut [Input], convert: Convert) -> Result<(), String> {
    for input in inputs {
        if let Input::Operation(_, operation) = input {
            *operation = convert(operation)?;
        }
    }
    Ok(())
}

pub(super) fn convert_outputs(effects: &mut [Effect], convert: Convert) -> Result<(), String> {
    for effect in effects {
        if let Effect::Answer(_, Ending::Ok(output)) = effect {
            *output = convert(output)?;
        }
    }
    Ok(())
}

by_conversion!(AnyData, |data| data.get::<Value>(), |value| Self::new::<Value>(value));
by_conversion!(Arc<Bytes>, |bytes| bytes.as_ref(), |bytes| Self::new(bytes));
by_conversion!(Groups, |groups| groups.all().to_vec(), |all| <Self as From<Vec<NodeGroup>>>::from(
    all
));
by_conversion!(BTreeSet<String>, |set| set.iter().cloned().collect::<Vec<_>>(), |all| {
    Self::from_iter::<Vec<String>>(all)
});
by_conversion!(Ipv4Addr, |ip| ip.to_bits(), |bits| Self::from_bits(bits));
by_conversion!(Ipv6Addr, |ip| ip.to_bits(), |bits| Self::from_bits(bits));
by_conversion!(NodeFailure, |it| (it.reason.clone(), (it.is_panic, it.facts.clone())), |(
    reason,
    (is_panic, facts),
)| {
    Self::new(reason, is_panic, facts)
});

/// A program needs only the names.
impl Codec for NodeGroup {
    fn encode(&self, to: &mut Vec<u8>) {
        self.name.encode(to);
        self.count.encode(to);
        self.is_numbered.encode(to);
    }

    fn decode(from: &mut &[u8]) -> Option<Self> {
        let mut group = Self::default();
        group.name = Codec::decode(from)?;
        group.count = Codec::decode(from)?;
        group.is_numbered = Codec::decode(from)?;
        Some(group)
    }
}

for_struct!(Boot { id, node_count, groups, incarnation, seed, clocks, recovered, written });
for_struct!(Bytes { 0 });
for_struct!(ClientId { 0 });
for_struct!(Clocks { monotonic, wall });
for_struct!(Content { length, blocks });
for_struct!(Flow { port, client_port, stream, to_server });
for_struct!(Frame { function, place });
for_struct!(Inode { number, path, time });
for_struct!(NodeId { 0 });
for_struct!(OperationId { client, number });
for_struct!(Position { 0 });
for_struct!(Receipt { flow, incarnation, received, has_unread, is_abandoned });
for_struct!(Recovered { entries, tree, image, losses, has_cache });
for_struct!(Stack { 0 });
for_struct!(Tree { names, folders, last_folder, contents, modes, times, whiteouts });
for_struct!(Turn<Value> { effects, sleep, program_sleep, view, printed });

for_enum!(DiskError {
    0 => Full,
    1 => Failed,
});
for_enum!(Effect {
    0 => Send(peer, packet),
    1 => Append(record),
    2 => Checkpoint(records),
    3 => Sync,
    4 => BlockingSync(until),
    5 => Answer(id, ending),
    6 => Stop,
    7 => RareChange,
    8 => Receipt(peer, receipt),
});
for_enum!(Ending<T> {
    0 => Ok(output),
    1 => Fail,
    2 => Unknown,
    3 => Elsewhere(node),
    4 => HandedOver(node),
});
for_enum!(Entry {
    0 => Folder(number),
    1 => File(number),
    2 => Link(number),
});
for_enum!(Input {
    0 => Time,
    1 => Packet(peer, packet),
    2 => Connected(peer),
    3 => Disconnected(peer),
    4 => Synced(through, result),
    5 => Operation(id, operation),
    6 => DiskFull(is_full),
    7 => LongPreemption,
    8 => Receipt(peer, receipt),
    9 => Refuses(peer, refuses),
    10 => Terminate,
});
for_enum!(IpAddr {
    0 => V4(ip),
    1 => V6(ip),
});
for_enum!(Item {
    0 => Link { file, target },
    1 => Folder { path, mode },
    2 => RealFolder { path },
    3 => Mode { file, mode },
    4 => File(file),
    5 => FailedSync { distance, drops_pages },
    6 => RealFile { file },
    7 => Whiteout { path },
    8 => Modified { file },
    9 => RealLink { file, target },
});
for_enum!(Packet {
    0 => Connect { flow },
    1 => Accept { flow },
    2 => Data { flow, offset, bytes },
    3 => Window { flow, offset },
    4 => Close { flow, offset },
    5 => Reset { flow },
    6 => Datagram { from, to, bytes },
});
for_enum!(Payload {
    0 => Unicast(bytes),
    1 => Group { group, bytes },
});
for_enum!(Record {
    0 => Entry(bytes),
    1 => CreateDir { path },
    2 => Create { file },
    3 => Rename { from, to },
    4 => Remove { path },
    5 => Write { file, offset, bytes },
    6 => Resize { file, length },
    7 => Flush { file },
    8 => FlushRange { file, offset, length },
    9 => WriteBack { time },
    10 => Close { file },
});
for_enum!(Reply {
    0 => Turn(turn),
    1 => Failure(failure),
    2 => Threads(lines),
    3 => Addresses(addresses),
    4 => Stack(addresses, stack),
});
for_enum!(Request {
    0 => Turn(clocks, inputs),
    1 => Threads,
    2 => Stack(stack),
});
for_enum!(Scope {
    0 => Start(incarnation),
    1 => Interrupted,
    2 => Port { closed, sender },
    3 => Stream(flow),
});
for_enum!(Value {
    0 => Postcard(bytes),
    1 => Json(bytes),
});
