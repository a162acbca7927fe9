//! What the archive writes to people.

alphorn_texts::fields!(Texts);
