//! The words of messages about shifts, in the languages of the web client.

alphorn_texts::fields!(OnCallTexts);
