//! The words that the server adds to alerts, in the languages of the web client.

alphorn_texts::fields!(Texts);
alphorn_texts::fields!(DeliveryTexts);
alphorn_texts::fields!(IncidentTexts);
alphorn_texts::fields!(OnCallTexts);
alphorn_texts::fields!(PhoneTexts);
alphorn_texts::fields!(StandardAlerts);

impl Texts {
    /// Joins a label and a value with a colon.
    pub(crate) fn labelled(&self, label: &str, value: &str) -> String {
        [label, value].join(self.colon)
    }
}
