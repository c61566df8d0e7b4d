//! Describes packets and records in a few words, each from its own bytes.

use std::collections::BTreeMap;

use orrery_sim::text::{beginning, plural};

use crate::wire::{Item, Packet, Record, Scope};

/// The most characters of a text, and the most other bytes, that a label shows.
const TEXT: usize = 100;
const BYTES: usize = 24;

/// What a client of HTTP/2 sends first (RFC 9113, section 3.4).
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// `decode` is the program's own description of the bytes for a port.
pub fn packet(packet: &Packet, decode: fn(u16, &[u8]) -> Option<String>) -> String {
    let payload = |port, bytes: &[u8]| {
        let known = || [http2, http1, chunks, resp].iter().find_map(|describe| describe(bytes));
        decode(port, bytes).or_else(known).unwrap_or_else(|| content(bytes))
    };
    match packet {
        Packet::Connect { flow } => format!("Connect :{}", flow.port),
        Packet::Accept { flow } => format!("Accept :{}", flow.port),
        Packet::Data { flow, bytes, .. } if bytes.0.is_empty() => format!("Probe :{}", flow.port),
        Packet::Data { flow, bytes, .. } => payload(flow.port, &bytes.0),
        Packet::Window { flow, offset } => format!("Window :{}, {offset} bytes read", flow.port),
        Packet::Close { flow, .. } => format!("Close :{}", flow.port),
        Packet::Reset { flow } => match flow {
            Scope::Stream(flow) => format!("Reset :{}", flow.port),
            Scope::Start(_) => String::from("Close all: the process has ended"),
            Scope::Interrupted => String::from("Reset interrupted streams"),
            Scope::Port { closed, .. } => format!("Port unreachable :{closed}"),
        },
        Packet::Datagram { to, bytes, .. } => payload(*to, bytes.bytes()),
    }
}

pub fn record(record: &Record) -> String {
    match record {
        Record::Entry(bytes) => content(&bytes.0),
        Record::CreateDir { path } => format!("mkdir {path}"),
        Record::Create { file } => match file {
            Item::File(file) => format!("create {}", file.path),
            Item::Link { file, target } => format!("symlink {} to {target}", file.path),
            Item::Folder { path, .. } | Item::RealFolder { path } => format!("mkdir {path}"),
            Item::Mode { file, mode } => format!("chmod {mode:o} {}", file.path),
            Item::RealFile { file } | Item::RealLink { file, .. } => {
                format!("(copy the real {})", file.path)
            }
            Item::Whiteout { path } => format!("(hide the real {path})"),
            Item::Modified { file } => format!("touch {}", file.path),
            Item::FailedSync { .. } => String::from("(the fsync has failed)"),
        },
        Record::Rename { from, to } => format!("rename {from} to {to}"),
        Record::Remove { path } => format!("remove {path}"),
        Record::Write { file, offset, bytes } => {
            // The first bytes of a binary page say nothing.
            let content = first_line(&bytes.0).unwrap_or_else(|| plural(bytes.0.len(), "byte"));
            format!("{} at {offset}: {content}", file.path)
        }
        Record::Resize { file, length } => format!("resize {} to {length}", file.path),
        Record::Flush { file } => format!("fsync {}", file.path),
        Record::Close { file } => format!("close {}", file.path),
        Record::WriteBack { .. } => String::from("(the kernel writes back old changes)"),
        Record::FlushRange { file, offset, length } => {
            format!("sync {} from {offset} to {}", file.path, offset + length)
        }
    }
}

/// Names each file and folder that these records change. `None` if they change nothing.
pub fn changes<'a>(records: impl Iterator<Item = &'a Record>) -> Option<String> {
    // For each file, its first change and the number of the others. A change of a name stands alone.
    let mut groups: Vec<(&Record, usize)> = vec![];
    let mut places = BTreeMap::new();
    for change in records.filter(|record| !record.is_sync()) {
        if let Record::Write { file, .. } | Record::Resize { file, .. } = change {
            let place = *places.entry(&file.path).or_insert(groups.len());
            if let Some((_, others)) = groups.get_mut(place) {
                *others += 1;
                continue;
            }
        }
        groups.push((change, 0));
    }
    let texts: Vec<_> = groups
        .into_iter()
        .map(|(first, others)| match others {
            0 => without_offset(first),
            _ => format!("{} (and {})", without_offset(first), plural(others, "later change")),
        })
        .collect();
    if texts.is_empty() { None } else { Some(texts.join("; ")) }
}

fn without_offset(change: &Record) -> String {
    let Record::Write { file, bytes, .. } = change else { return record(change) };
    match first_line(&bytes.0).filter(|line| line.len() + 2 >= bytes.0.len()) {
        Some(line) => format!("write `{}` to {}", beginning(&line, BYTES, "..."), file.path),
        None => format!("write {} to {}", plural(bytes.0.len(), "byte"), file.path),
    }
}

/// The first line of a text, or else the length and the first bytes.
fn content(bytes: &[u8]) -> String {
    first_line(bytes).unwrap_or_else(|| {
        let shown = &bytes[..bytes.len().min(BYTES)];
        let more = if bytes.len() > BYTES { "..." } else { "" };
        format!("{} bytes {}{more}", bytes.len(), shown.escape_ascii())
    })
}

/// `None` unless it is text.
pub fn first_line(bytes: &[u8]) -> Option<String> {
    let line = str::from_utf8(bytes.split(|byte| b"\r\n".contains(byte)).next()?).ok()?;
    if line.is_empty() || line.contains(char::is_control) {
        return None;
    }
    Some(beginning(line, TEXT, "..."))
}

/// The first line of a request or a response of HTTP/1, and the beginning of its body.
fn http1(bytes: &[u8]) -> Option<String> {
    let (first, mut rest) = line(bytes)?;
    (first.starts_with("HTTP/1.") || first.rsplit(' ').next()?.starts_with("HTTP/1."))
        .then_some(())?;
    let mut is_chunked = false;
    while let (header, after) = line(rest)?
        && !header.is_empty()
    {
        is_chunked |= header.eq_ignore_ascii_case("transfer-encoding: chunked");
        rest = after;
    }
    let body = line(rest)?.1;
    let body = if is_chunked { line(body)?.1 } else { body };
    (!body.is_empty()).then(|| format!("{} [{}]", content(bytes), content(body)))
}

/// The content, if the bytes are whole chunks of a body of HTTP/1 (RFC 9112, section 7.1).
fn chunks(mut rest: &[u8]) -> Option<String> {
    let mut body = Vec::new();
    while !rest.is_empty() {
        let (size, after) = line(rest)?;
        if !size.starts_with(|first: char| first.is_ascii_hexdigit()) {
            return None;
        }
        let (data, after) = after.split_at_checked(usize::from_str_radix(size, 16).ok()?)?;
        body.extend(data);
        rest = after.strip_prefix(b"\r\n")?;
    }
    Some(content(&body))
}

/// The words of each command or reply, if the bytes are whole values of Redis's protocol.
fn resp(mut rest: &[u8]) -> Option<String> {
    // How many values the open arrays and maps still have.
    let (mut text, mut missing) = (String::new(), 0_usize);
    while !rest.is_empty() {
        let head;
        (head, rest) = line(rest)?;
        missing = missing.saturating_sub(1);
        text += &match head.split_at_checked(1)? {
            ("$" | "*", "-1") | ("_", "") => String::from("(nil)"),
            ("*" | "%" | "~", "0") => String::from("(empty)"),
            (kind @ ("*" | "%" | "~" | ">"), count) => {
                let count =
                    count.parse::<usize>().ok()?.checked_mul(1 + usize::from(kind == "%"))?;
                missing = missing.checked_add(count)?;
                continue;
            }
            ("$" | "=", length) => {
                let (word, after) = rest.split_at_checked(length.parse().ok()?)?;
                rest = after.strip_prefix(b"\r\n")?;
                content(word)
            }
            ("+" | ":" | "," | "#", word) => content(word.as_bytes()),
            ("-", _) => content(head.as_bytes()),
            _ => return None,
        };
        text += if missing == 0 { "; " } else { " " };
    }
    Some(content(text.strip_suffix("; ")?.as_bytes()))
}

/// The text before the first CRLF, and the bytes after it.
fn line(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let end = bytes.windows(2).position(|pair| pair == b"\r\n")?;
    Some((str::from_utf8(&bytes[..end]).ok()?, &bytes[end + 2..]))
}

/// The types and streams of the frames, if the bytes are whole frames of HTTP/2 (RFC 9113, sections 4.1 and 6).
pub fn http2(bytes: &[u8]) -> Option<String> {
    let (mut rest, mut frames) = match bytes.strip_prefix(PREFACE) {
        Some(rest) => (rest, vec![String::from("HTTP/2")]),
        None => (bytes, vec![]),
    };
    while !rest.is_empty() {
        let (&[high, middle, low, kind, _flags], after) = rest.split_first_chunk()?;
        let (&stream, after) = after.split_first_chunk()?;
        rest = after.get(u32::from_be_bytes([0, high, middle, low]) as usize..)?;
        frames.push(match (kind, u32::from_be_bytes(stream)) {
            (4, 0) => String::from("SETTINGS"),
            (6, 0) => String::from("PING"),
            (7, 0) => String::from("GOAWAY"),
            (8, 0) => String::from("WINDOW_UPDATE"),
            (0, stream @ 1..) => format!("DATA s{stream}"),
            (1, stream @ 1..) => format!("HEADERS s{stream}"),
            (2, stream @ 1..) => format!("PRIORITY s{stream}"),
            (3, stream @ 1..) => format!("RST_STREAM s{stream}"),
            (5, stream @ 1..) => format!("PUSH_PROMISE s{stream}"),
            (8, stream @ 1..) => format!("WINDOW_UPDATE s{stream}"),
            (9, stream @ 1..) => format!("CONTINUATION s{stream}"),
            _ => return None,
        });
    }
    (!frames.is_empty()).then(|| frames.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{Bytes, Payload};

    fn label(port: u16, bytes: &[u8]) -> String {
        let decode = |port, bytes: &[u8]| (port == 7).then(|| format!("mine, {}", bytes.len()));
        packet(
            &Packet::Datagram { from: 1, to: port, bytes: Payload::Unicast(Bytes(bytes.to_vec())) },
            decode,
        )
    }

    #[test]
    fn the_first_rule_that_applies_wins() {
        let frames = b"\0\0\x01\x01\x04\0\0\0\x03h\0\0\x02\0\x01\0\0\0\x03hi";
        assert_eq!(label(7, frames), "mine, 21");
        assert_eq!(label(80, frames), "HEADERS s3, DATA s3");
        assert_eq!(label(80, &[PREFACE, b"\0\0\0\x04\0\0\0\0\0"].concat()), "HTTP/2, SETTINGS");
        assert_eq!(label(80, b"HTTP/1.1 200 OK\r\n\r\n"), "HTTP/1.1 200 OK");
        assert_eq!(label(80, b"PUT /a HTTP/1.1\r\nhost: n1\r\n\r\n{}"), "PUT /a HTTP/1.1 [{}]");
        assert_eq!(label(80, b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*1\r\n$4\r\nPING\r\n"), "GET k; PING");
        assert_eq!(
            label(80, b"+OK\r\n$-1\r\n:7\r\n-ERR no\r\n*0\r\n"),
            "OK; (nil); 7; -ERR no; (empty)"
        );
        assert_eq!(label(80, b"*9999999999\r\n$3\r\nGE"), "*9999999999");
        assert_eq!(label(80, b"\0\xffa"), r"3 bytes \x00\xffa");
    }

    #[test]
    fn a_chunk_shows_its_content_and_not_its_size() {
        assert_eq!(label(80, b"a\r\nvote term \r\n1\r\n7\r\n"), "vote term 7");
        assert_eq!(label(80, b"2\r\n\0\x01\r\n0\r\n\r\n"), r"2 bytes \x00\x01");
        assert_eq!(label(80, b"12\r\n"), "12");
        assert_eq!(label(80, b"+3\r\n+OK\r\n"), "3; OK");
    }

    #[test]
    fn a_label_is_short_and_has_no_control_characters() {
        assert_eq!(label(80, "ä".repeat(101).as_bytes()), "ä".repeat(100) + "...");
        assert_eq!(label(80, b"\x1b[2J"), r"4 bytes \x1b[2J");
        assert_eq!(label(80, &[0; 27]), format!("27 bytes {}...", r"\x00".repeat(24)));
    }
}
