//! Layer 4: the Matrix client that receives room keys and seals them.
