//! Connects a gossip library to hearsay's simulator: provides the network and reports the member's events.
//!
//! The program and hearsay exchange frames on stdin and stdout: a length (4 bytes, little endian), a kind (1 byte), and the content. This file
//! supports only datagrams; the Go version in ../../sim also has connections.

use std::fs::File;
use std::io::{Read, Write, stdout};
use std::mem::ManuallyDrop;
use std::os::fd::FromRawFd;
use std::time::Instant;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Frame kinds. A datagram begins with the peer's index (2 bytes); an event is JSON.
const PACKET: u8 = 0;
const EVENT: u8 = 6;

/// The configuration that a program receives at startup.
#[derive(Deserialize)]
pub struct Member {
    pub name: String,
    /// Starts at 1, and increases with each restart without state.
    pub life: u32,
    /// The names of all members, including this one. A member's index is its address.
    pub members: Vec<String>,
    /// Indexes of the members to join through.
    pub seeds: Vec<u16>,
    /// The protocol's settings, by name.
    pub settings: Value,
}

pub enum Event {
    Packet(Vec<u8>),
    /// A client request. Respond with `reply`.
    Operation(u64),
    Leave,
}

#[derive(Deserialize)]
struct Operation {
    id: u64,
}

pub struct Sim {
    input: ManuallyDrop<File>,
    read: Vec<u8>,
}

impl Sim {
    /// Waits for the member's start.
    pub fn start() -> (Self, Member) {
        // Buffer stdin here: input already buffered by a library would not wake up a poll.
        let input = ManuallyDrop::new(unsafe { File::from_raw_fd(0) });
        let mut sim = Self { input, read: Vec::new() };
        loop {
            if let Some((_, content)) = sim.take() {
                let member = serde_json::from_slice(&content).expect("hearsay sends a member");
                return (sim, member);
            }
            sim.fill();
        }
    }

    /// Returns the next input, or None if there is none by the deadline.
    pub fn next(&mut self, until: Option<Instant>) -> Option<Event> {
        loop {
            if let Some((kind, content)) = self.take() {
                match event_of(kind, content) {
                    None => continue,
                    event => return event,
                }
            }
            if !wait_for_input(until) {
                return None;
            }
            self.fill();
        }
    }

    fn take(&mut self) -> Option<(u8, Vec<u8>)> {
        let size = u32::from_le_bytes(self.read.get(..4)?.try_into().ok()?) as usize;
        let content = self.read.get(5..4 + size)?.to_vec();
        let kind = self.read[4];
        self.read.drain(..4 + size);
        Some((kind, content))
    }

    fn fill(&mut self) {
        let mut bytes = [0; 65_536];
        let count = self.input.read(&mut bytes).expect("hearsay writes as long as the member runs");
        self.read.extend_from_slice(&bytes[..count]);
    }
}

fn event_of(kind: u8, content: Vec<u8>) -> Option<Event> {
    match kind {
        PACKET => Some(Event::Packet(content[2..].to_vec())),
        EVENT => {
            let asked: Value = serde_json::from_slice(&content).ok()?;
            match asked.get("operation") {
                Some(operation) => Operation::deserialize(operation).ok().map(|one| Event::Operation(one.id)),
                None => Some(Event::Leave),
            }
        }
        _ => None,
    }
}

/// Returns false on timeout.
fn wait_for_input(until: Option<Instant>) -> bool {
    use wasip1::*;
    let input = Subscription {
        userdata: 0,
        u: SubscriptionU {
            tag: EVENTTYPE_FD_READ.raw(),
            u: SubscriptionUU { fd_read: SubscriptionFdReadwrite { file_descriptor: 0 } },
        },
    };
    let timeout = until.map_or(0, |time| time.saturating_duration_since(Instant::now()).as_nanos() as u64);
    let clock = SubscriptionClock { id: CLOCKID_MONOTONIC, timeout, precision: 0, flags: 0 };
    let alarm =
        Subscription { userdata: 1, u: SubscriptionU { tag: EVENTTYPE_CLOCK.raw(), u: SubscriptionUU { clock } } };
    let all = [input, alarm];
    let mut events: [std::mem::MaybeUninit<wasip1::Event>; 2] = [std::mem::MaybeUninit::uninit(); 2];
    let count = if until.is_some() { 2 } else { 1 };
    // Safe: both lists are longer than `count`, and the first `ready` events are written.
    unsafe {
        let ready = poll_oneoff(all.as_ptr(), events.as_mut_ptr().cast(), count).expect("a member can wait");
        (0..ready).any(|place| events[place].assume_init().userdata == 0)
    }
}

fn write(kind: u8, parts: &[&[u8]]) {
    let size = 1 + parts.iter().map(|part| part.len()).sum::<usize>();
    let mut frame = (size as u32).to_le_bytes().to_vec();
    frame.push(kind);
    for part in parts {
        frame.extend_from_slice(part);
    }
    let mut out = stdout().lock();
    out.write_all(&frame).and_then(|()| out.flush()).expect("hearsay reads as long as the member runs");
}

/// Sends one datagram to the member with this index. It may be lost.
pub fn send(to: u16, bytes: &[u8]) {
    write(PACKET, &[&to.to_le_bytes(), bytes]);
}

fn tell(value: Value) {
    write(EVENT, &[value.to_string().as_bytes()]);
}

/// Records an event in the history: a `kind` and its fields, as in docs/reference/files.md.
pub fn observe(observation: Value) {
    tell(json!({ "observe": observation }));
}

/// Reports the member's current view. Converged members have equal views.
pub fn view(view: &impl Serialize) {
    tell(json!({ "view": view }));
}

/// Responds to a client.
pub fn reply(operation: u64, value: &impl Serialize) {
    tell(json!({ "reply": operation, "value": value }));
}
