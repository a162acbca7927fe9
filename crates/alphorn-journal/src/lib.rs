//! Layer 4: the journal of archived rooms.
