//! Layer 4: cases that open a part of the archive, and their export.
