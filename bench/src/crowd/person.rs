//! What a person's new device knows. The neighbouring modules add what the person does.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::connection::Connection;
use super::keys::SigningKey;
use super::organisation::user_id;

#[derive(Default)]
pub(super) struct Writer {
    /// The devices with which there is an Olm session.
    pub(super) sessions: HashSet<String>,
    pub(super) rooms: HashMap<usize, RoomKey>,
}

#[derive(Default)]
pub(super) struct RoomKey {
    pub(super) messages: usize,
    pub(super) shared_with: HashSet<String>,
}

pub(super) struct Person {
    pub(super) index: usize,
    pub(super) user: String,
    pub(super) connection: Connection,
    pub(super) signing_key: SigningKey,
    pub(super) device: RefCell<String>,
    /// Whether the first sync has arrived, and the device can encrypt.
    pub(super) is_ready: Cell<bool>,
    pub(super) synced_at: Cell<Option<Instant>>,
    pub(super) writer: Mutex<Writer>,
    /// The devices of the users whom this person writes to, and the users whose devices have changed since.
    pub(super) tracked: RefCell<HashMap<String, Vec<String>>>,
    pub(super) outdated: RefCell<HashSet<String>>,
    /// What a client does by itself takes turns on one connection.
    pub(super) chores: Mutex<()>,
    pub(super) is_maintaining_keys: Cell<bool>,
    pub(super) keys_to_back_up: Cell<usize>,
    pub(super) backed_up_keys: Cell<usize>,
    /// The last event of each room that the person is about to read, and has read.
    pub(super) to_read: RefCell<HashMap<usize, String>>,
    pub(super) read_up_to: RefCell<HashMap<usize, String>>,
    /// When the last read mark of each room was sent.
    pub(super) marked_at: RefCell<HashMap<usize, Instant>>,
}

impl Person {
    pub(super) fn new(index: usize, signing_key: SigningKey, nodes: &[SocketAddr]) -> Self {
        Self {
            index,
            user: user_id(index),
            connection: Connection::new(nodes, index),
            signing_key,
            device: RefCell::default(),
            is_ready: Cell::default(),
            synced_at: Cell::default(),
            writer: Mutex::default(),
            tracked: RefCell::default(),
            outdated: RefCell::default(),
            chores: Mutex::default(),
            is_maintaining_keys: Cell::default(),
            keys_to_back_up: Cell::default(),
            backed_up_keys: Cell::default(),
            to_read: RefCell::default(),
            marked_at: RefCell::default(),
            read_up_to: RefCell::default(),
        }
    }
}
