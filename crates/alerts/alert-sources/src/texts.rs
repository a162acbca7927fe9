//! The words of sources, warnings and the watcher, in the languages of the web client.

alphorn_texts::fields!(SourceTexts);
