//! Tells programs of changes to files and folders (inotify(7)).

use std::collections::{BTreeMap, VecDeque};
use std::io;

use crate::polling::Kind;
use crate::real::{Located, Target};
use crate::wire::{Item, Record};
use crate::{Entry, Errno, Fd, Kernel};

pub const ACCESS: u32 = 0x1;
const MODIFY: u32 = 0x2;
const ATTRIB: u32 = 0x4;
pub const CLOSE_WRITE: u32 = 0x8;
pub const CLOSE_NOWRITE: u32 = 0x10;
pub const OPEN: u32 = 0x20;
const MOVED_FROM: u32 = 0x40;
const MOVED_TO: u32 = 0x80;
const CREATE: u32 = 0x100;
const DELETE: u32 = 0x200;
const DELETE_SELF: u32 = 0x400;
const MOVE_SELF: u32 = 0x800;
const ALL_EVENTS: u32 = 0xfff;
const OVERFLOW: u32 = 0x4000;
const IGNORED: u32 = 0x8000;
const MASK_CREATE: u32 = 0x1000_0000;
const MASK_ADD: u32 = 0x2000_0000;
const IS_FOLDER: u32 = 0x4000_0000;
const ONE_SHOT: u32 = 0x8000_0000;

/// The default of `max_queued_events`.
const LONGEST_QUEUE: usize = 16_384;
/// The bytes of an `inotify_event` without its name.
const HEADER: usize = 16;

/// What belongs to all watchers of a machine.
#[derive(Default)]
pub struct Watching {
    /// Whether any watch was ever added.
    is_on: bool,
    /// Stores into a mapped file cause no event.
    pub is_muted: bool,
    /// It ties the two events of a rename together.
    last_cookie: u32,
}

#[derive(Default)]
pub struct Watcher {
    watches: BTreeMap<i32, Watch>,
    last_number: i32,
    events: VecDeque<Event>,
}

struct Watch {
    subject: Subject,
    mask: u32,
}

/// A real file has only its path, until it is copied to the disk.
#[derive(Clone, PartialEq, Eq)]
enum Subject {
    Own(Entry),
    Real(String),
}

#[derive(Default, PartialEq, Eq)]
struct Event {
    watch: i32,
    mask: u32,
    cookie: u32,
    name: String,
}

impl Event {
    fn bytes(&self) -> Vec<u8> {
        let length =
            if self.name.is_empty() { 0 } else { (self.name.len() + 1).next_multiple_of(HEADER) };
        let header = [self.watch.cast_unsigned(), self.mask, self.cookie, length as u32];
        let mut bytes = header.map(u32::to_ne_bytes).concat();
        bytes.extend_from_slice(self.name.as_bytes());
        bytes.resize(HEADER + length, 0);
        bytes
    }
}

impl Watcher {
    pub(crate) fn is_readable(&self) -> bool {
        !self.events.is_empty()
    }

    /// An event that equals the last unread one is dropped.
    fn push(&mut self, mut event: Event) {
        if self.events.len() >= LONGEST_QUEUE {
            event = Event { watch: -1, mask: OVERFLOW, ..Event::default() };
        }
        if self.events.back() != Some(&event) {
            self.events.push_back(event);
        }
    }

    fn remove(&mut self, watch: i32) {
        self.watches.remove(&watch);
        self.push(Event { watch, mask: IGNORED, ..Event::default() });
    }

    fn find(&self, subject: &Subject) -> Option<i32> {
        self.watches.iter().find(|(_, it)| it.subject == *subject).map(|(number, _)| *number)
    }
}

fn subject_of(located: &Located) -> io::Result<Subject> {
    Ok(match located.existing()? {
        Target::Own(entry) => Subject::Own(*entry),
        Target::Lower(_) => Subject::Real(located.path.clone()),
    })
}

const fn kind_of(entry: Entry) -> u32 {
    if matches!(entry, Entry::Folder(_)) { IS_FOLDER } else { 0 }
}

impl Kernel {
    pub fn watcher(&mut self, fd: Fd) -> io::Result<&mut Watcher> {
        match self.pollables.get(fd).map(|pollable| &mut pollable.kind) {
            Ok(Kind::Watcher(watcher)) => Ok(watcher),
            _ => Errno::Invalid.fail(),
        }
    }

    pub fn add_watch(&mut self, fd: Fd, located: &Located, mask: u32) -> io::Result<i32> {
        let has = |flag| mask & flag != 0;
        let subject = subject_of(located)?;
        self.watching.is_on = true;
        let watcher = self.watcher(fd)?;
        if mask == 0 || has(MASK_ADD) && has(MASK_CREATE) {
            return Errno::Invalid.fail();
        }
        let number = match watcher.find(&subject) {
            Some(_) if has(MASK_CREATE) => return Errno::Exists.fail(),
            Some(number) => number,
            None => watcher.last_number + 1,
        };
        watcher.last_number = watcher.last_number.max(number);
        let watch = watcher.watches.entry(number).or_insert(Watch { subject, mask });
        watch.mask = if has(MASK_ADD) { watch.mask | mask } else { mask };
        Ok(number)
    }

    pub fn remove_watch(&mut self, fd: Fd, number: i32) -> io::Result<()> {
        let watcher = self.watcher(fd)?;
        if !watcher.watches.contains_key(&number) {
            return Errno::Invalid.fail();
        }
        watcher.remove(number);
        self.pollables.get(fd)?.waiters.wake();
        Ok(())
    }

    /// `FIONREAD`.
    pub fn unread_events(&mut self, fd: Fd) -> io::Result<usize> {
        Ok(self.watcher(fd)?.events.iter().map(|event| event.bytes().len()).sum())
    }

    /// As many whole events as fit.
    pub fn read_events(&mut self, fd: Fd, most: usize) -> io::Result<Vec<u8>> {
        let events = &mut self.watcher(fd)?.events;
        let mut bytes = vec![];
        while let Some(event) = events.pop_front_if(|it| bytes.len() + it.bytes().len() <= most) {
            bytes.extend(event.bytes());
        }
        match (bytes.is_empty(), events.is_empty()) {
            (true, true) => Errno::WouldBlock.fail(),
            (true, false) => Errno::Invalid.fail(),
            (false, _) => Ok(bytes),
        }
    }

    /// Tells those who watch `subject`. `name` is that of a child which the event is about.
    fn tell(&mut self, subject: &Subject, mask: u32, cookie: u32, name: &str) {
        for pollable in self.pollables.all() {
            let Kind::Watcher(watcher) = &mut pollable.kind else { continue };
            let Some(watch) = watcher.find(subject) else { continue };
            let wanted = watcher.watches[&watch].mask;
            let is_wanted = wanted & mask & ALL_EVENTS != 0;
            if is_wanted {
                watcher.push(Event { watch, mask, cookie, name: name.into() });
            }
            if mask == DELETE_SELF || is_wanted && wanted & ONE_SHOT != 0 {
                watcher.remove(watch);
            }
            if watcher.is_readable() {
                pollable.waiters.wake();
            }
        }
    }

    fn tell_folder(&mut self, path: &str, mask: u32, cookie: u32) {
        let Some((folder, name)) = path.rsplit_once('/').filter(|(_, name)| !name.is_empty())
        else {
            return;
        };
        let folder = if folder.is_empty() { "/" } else { folder };
        let subject = self.tree.entry(folder).map_or(Subject::Real(folder.into()), Subject::Own);
        self.tell(&subject, mask, cookie, name);
    }

    /// Tells the watchers of an entry and of its folder. It was opened by `path`, and may have been renamed since.
    fn tell_both(&mut self, entry: Entry, path: &str, mask: u32) {
        let mask = mask | kind_of(entry);
        if self.tree.entry(path) == Some(entry) {
            self.tell_folder(path, mask, 0);
        } else if let Some(path) = self.tree.path_to(entry) {
            self.tell_folder(&path, mask, 0);
        }
        self.tell(&Subject::Own(entry), mask, 0, "");
    }

    /// Reports that a program has opened, read or closed a file or folder.
    pub fn report_use(&mut self, fd: Fd, mask: u32) {
        if !self.watching.is_on {
            return;
        }
        let Ok(Located { path, target: Some(target) }) = self.locate_open(fd) else { return };
        if let Target::Own(entry) = target {
            return self.tell_both(entry, &path, mask);
        }
        let mask = if target.is_folder() { mask | IS_FOLDER } else { mask };
        self.tell_folder(&path, mask, 0);
        self.tell(&Subject::Real(path), mask, 0, "");
    }

    /// Ends the watches of an entry that has no name and is not open.
    pub(crate) fn report_if_gone(&mut self, entry: Entry) {
        if self.watching.is_on
            && self.tree.path_to(entry).is_none()
            && entry != Entry::Folder(crate::ROOT)
            && self.files.all().all(|file| file.entry != entry)
        {
            self.tell(&Subject::Own(entry), DELETE_SELF, 0, "");
        }
    }

    /// The entry that will lose its name by this record, if anybody watches.
    pub(crate) fn displaced_by(&self, record: &Record) -> Option<Entry> {
        match record {
            Record::Remove { path } | Record::Rename { to: path, .. } if self.watching.is_on => {
                self.tree.entry(path)
            }
            _ => None,
        }
    }

    /// Lets the watches of a real file follow its copy.
    pub(crate) fn follow_copy(&mut self, path: &str, copy: Entry) {
        for pollable in self.pollables.all() {
            if let Kind::Watcher(watcher) = &mut pollable.kind
                && let Some(number) = watcher.find(&Subject::Real(path.into()))
            {
                watcher.watches.entry(number).and_modify(|it| it.subject = Subject::Own(copy));
            }
        }
    }

    /// Reports a change that the tree has made.
    pub(crate) fn report_change(&mut self, record: &Record, displaced: Option<Entry>) {
        let Some(path) = record.path() else { return };
        let named = self.tree.entry(path);
        match record {
            Record::Write { file, .. } | Record::Resize { file, .. } => {
                if let Some(number) = file.number {
                    self.tell_both(Entry::File(number), path, MODIFY);
                }
            }
            Record::Create { file: Item::Mode { file, .. } | Item::Modified { file } } => {
                if let Some(entry) = file.number.map(Entry::File).or(named) {
                    self.tell_both(entry, path, ATTRIB);
                }
            }
            Record::CreateDir { .. } | Record::Create { .. } => {
                let Some(entry) = named else { return };
                // If it has a watch already, this is a further name.
                self.tell(&Subject::Own(entry), ATTRIB, 0, "");
                self.tell_folder(path, CREATE | kind_of(entry), 0);
            }
            Record::Rename { from, .. } => {
                if let Some(entry) = named {
                    self.report_rename(entry, [from, path], displaced);
                }
            }
            Record::Remove { .. } => {
                let Some(entry) = displaced else { return };
                if kind_of(entry) != IS_FOLDER {
                    self.tell(&Subject::Own(entry), ATTRIB, 0, "");
                }
                self.report_if_gone(entry);
                self.tell_folder(path, DELETE | kind_of(entry), 0);
            }
            _ => {}
        }
    }

    fn report_rename(&mut self, entry: Entry, [from, to]: [&str; 2], displaced: Option<Entry>) {
        self.watching.last_cookie += 1;
        let cookie = self.watching.last_cookie;
        self.tell_folder(from, MOVED_FROM | kind_of(entry), cookie);
        self.tell_folder(to, MOVED_TO | kind_of(entry), cookie);
        if let Some(displaced) = displaced {
            self.tell(&Subject::Own(displaced), ATTRIB | kind_of(displaced), 0, "");
        }
        self.tell(&Subject::Own(entry), MOVE_SELF, 0, "");
        if let Some(displaced) = displaced {
            self.report_if_gone(displaced);
        }
    }
}

impl Watching {
    pub(crate) const fn hears_changes(&self) -> bool {
        self.is_on && !self.is_muted
    }
}
