//! Layer 1: the format of the journal, and its verification.
