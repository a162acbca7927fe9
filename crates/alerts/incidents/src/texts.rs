//! The words of incidents and their reports, in the languages of the web client.

alphorn_texts::fields!(IncidentTexts);
