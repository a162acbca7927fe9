//! The words of invitations, in the languages of the web client.

alphorn_texts::fields!(Texts);
