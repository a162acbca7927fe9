//! The words of test messages, in the languages of the web client.

alphorn_texts::fields!(Texts);
