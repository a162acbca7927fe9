//! Delivery receipts. They say whether a person has the alert, and whether the gateway works.

use std::sync::Arc;

use alphorn_alert_channels::{provider::TEST_ID_START, sms::report::SmsReceipt};
use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_host::premises::ServiceKind;
use alphorn_model::alert::{Channel, DeliveryOutcome, Notice, Stage};
use alphorn_model::fact::{AlertProgressFact, DeliveryKey};
use alphorn_model::{Position, Refusal, feature_level};

use crate::entry::sender::note_loss;
use crate::link::{ID_CHARS, short_hash};
use crate::queries::Queries as _;
use crate::service::Alerts;

/// What follows the alert and the recipient in the id of a text message. The rest is hexadecimal.
pub(crate) const NOTICE_MARKS: [(Notice, &str); 3] =
    [(Notice::Update, "u"), (Notice::Closure, "z"), (Notice::Alert, "")];

pub(crate) async fn record(alerts: &Alerts, provider: String, receipt: SmsReceipt) -> Result<(), Refusal> {
    if !receipt.is_delivered {
        note_loss(alerts, &receipt.id).await?;
    }

    let (now, settings) = (alerts.engine.now_ms(), Arc::clone(&alerts.settings));
    let read = alerts.engine.read(move |reader| {
        let (id, level) = (&receipt.id, reader.feature_level()?);
        let (alert, handle) = id.get(..ID_CHARS).zip(id.get(ID_CHARS..2 * ID_CHARS)).unwrap_or_default();
        let found = reader.alert(alert)?.zip(reader.recipient_by_handle(alert, handle)?);
        let rest = id.get(2 * ID_CHARS..).unwrap_or_default();
        let notice = NOTICE_MARKS
            .iter()
            .find(|(_, mark)| rest.starts_with(mark))
            .map_or(Notice::Alert, |(notice, _)| *notice);
        // An update to somebody who has not answered contains the alert.
        let has_alert = notice == Notice::Alert || (notice == Notice::Update && receipt.is_delivered);
        let news = found.as_ref().filter(|(alert, recipient)| {
            has_alert && alert.is_open(now) && recipient.stage < Stage::Answered
        });
        let mut of_person =
            news.and_then(|(alert, recipient)| about_person(alert, recipient, &receipt, level));
        let of_gateway = match found {
            _ if level < feature_level::FOURTH => None,
            _ if receipt.is_delivered => Some(AlertProgressFact::TextDelivered { provider }),
            Some((alert, Recipient { user, lost_by, .. })) => {
                let mut others = settings.sms.providers.iter().map(|other| other.name());
                let resend = others.any(|name| {
                    name != provider && !lost_by.contains(name) && alert.may_use(&ServiceKind::Sms.id(name))
                });
                // A repeated report must not hide the result of the next gateway.
                if lost_by.contains(&provider) && (resend || lost_by.len() < settings.sms.providers.len()) {
                    return Ok(Vec::new());
                }
                let is_current =
                    notice == if alert.closure.is_some() { Notice::Closure } else { Notice::Update };
                if is_current && level >= feature_level::FIFTH {
                    let key = DeliveryKey {
                        alert: alert.id.clone(),
                        user: user.clone(),
                        channel: Channel::Sms,
                        notice,
                        cause: Position::START,
                    };
                    let outcome =
                        if resend { DeliveryOutcome::Retrying } else { DeliveryOutcome::Undelivered };
                    of_person = Some(AlertProgressFact::AttemptEnded(key, outcome));
                }
                let resend = resend && notice == Notice::Alert;
                Some(AlertProgressFact::TextLost { provider, alert: alert.id, user, resend })
            }
            None => id.starts_with(TEST_ID_START).then_some(AlertProgressFact::TextLost {
                provider,
                alert: String::new(),
                user: String::new(),
                resend: false,
            }),
        };
        Ok(of_person.into_iter().chain(of_gateway).collect())
    });
    alerts.record(read.await?).await
}

fn about_person(
    alert: &Alert,
    recipient: &Recipient,
    receipt: &SmsReceipt,
    level: u32,
) -> Option<AlertProgressFact> {
    let (alert, user, stage) = (alert.id.clone(), recipient.user.clone(), Stage::OnDevice);
    if !receipt.is_delivered {
        // This cause matches no message that waits, such as a reminder.
        let key =
            DeliveryKey { alert, user, channel: Channel::Sms, notice: Notice::Alert, cause: Position::START };
        return (level >= feature_level::THIRD)
            .then_some(AlertProgressFact::AttemptEnded(key, DeliveryOutcome::Undelivered));
    }
    (recipient.stage < stage).then(|| {
        match receipt.part.as_ref().filter(|_| level >= feature_level::FOURTH) {
            Some((part, count)) => {
                let (message, part) = (short_hash(&receipt.id, 8), short_hash(part, 8));
                AlertProgressFact::PartDelivered { alert, user, message, part, count: *count }
            }
            None => AlertProgressFact::Reached { alert, user, stage },
        }
    })
}
