//! The words that the server adds to alerts, in the languages of the web client.

alphorn_texts::fields!(pub Texts);
alphorn_texts::fields!(DeliveryTexts);
alphorn_texts::fields!(EntryTexts);
alphorn_texts::fields!(HelpTexts);
alphorn_texts::fields!(PhoneTexts);
alphorn_texts::fields!(StandardAlerts);
alphorn_texts::fields!(StandardIncidents);

impl Texts {
    /// Joins a label and a value with a colon.
    pub fn labelled(&self, label: &str, value: &str) -> String {
        [label, value].join(self.colon)
    }
}
