//! Layer 1: the key of the sealed archive, its shares, and the room keys that it protects.
