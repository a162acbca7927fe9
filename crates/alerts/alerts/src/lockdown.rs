//! While a real silent alert is open, people may be hiding, and a ringing phone can give them away. Drills therefore wait. Real
//! alerts still ring, because only their sender can judge which danger is greater.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{ErrorCode, Position, Refusal, TimestampMs};
use alphorn_store::Reader;

/// The newest open alerts that are examined.
const ALERTS_MAX: usize = 1_000;

pub(crate) fn is_active(reader: &Reader<'_>, now: TimestampMs) -> Result<bool, ReadError> {
    let open = reader.alerts(true, Position::END, ALERTS_MAX)?;
    Ok(open.iter().any(|alert| alert.plan.silent && alert.is_serious() && alert.is_open(now)))
}

/// Refuses a drill, a test or a rehearsal that would make a sound.
pub(crate) fn check_drill(reader: &Reader<'_>, now: TimestampMs) -> Result<(), ReadError> {
    if is_active(reader, now)? {
        let message = "a silent alert is open, and people may be hiding: drills must wait until it ends";
        return Err(Refusal::new(ErrorCode::BadState, message).with_status(409).into());
    }
    Ok(())
}
