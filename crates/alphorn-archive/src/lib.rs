//! Layer 4: the archive account in rooms, and the completeness of its keys.
