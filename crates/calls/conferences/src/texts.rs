//! What telephones hear, in the languages of the web client.

alphorn_texts::fields!(Texts);
