//! The guest account of a telephone. It has a device for the keys of the call, and no access token. Each step can be repeated.

use alphorn_domain::{MembershipChange, NewEvent};
use alphorn_engine::RoomCommand;
use alphorn_model::fact::{AccountFact, Transaction};
use alphorn_model::meeting::Meeting;
use alphorn_model::telephone::Telephone;
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, secret};
use alphorn_store::Membership;
use serde_json::json;

use crate::changes::one_line;
use crate::room::raw;
use crate::service::Meetings;
use crate::texts::Texts;

const DEVICE_CHARS: usize = 10;

impl Meetings {
    /// Creates the account of a telephone, which then knocks or is invited.
    pub async fn add_telephone(
        &self,
        user: &OwnedUserId,
        telephone: &Telephone,
        meeting: &Meeting,
    ) -> Result<(), Refusal> {
        let room = &meeting.room;
        if self.member(room, user).await?.0.is_some() {
            return Ok(());
        }

        // A host may have locked the meeting while the phone was ringing.
        let service = self.clone();
        let checked = meeting.clone();
        self.engine.read(move |reader| service.check_open_to_telephones(reader, &checked)).await?;

        let name = Texts::of(meeting.language).telephone.replace("{name}", &one_line(&telephone.name));
        self.create_guest(user, room, &name).await?;
        self.replace_device(user).await?;

        let (_, details) = self.member(room, user).await?;
        let user = user.clone();
        let command = if telephone.needs_admission {
            RoomCommand::Membership(MembershipChange::Knock { user, details })
        } else {
            RoomCommand::Admit { user, details }
        };
        self.engine.room(room).execute(command).await.map(drop)
    }

    /// Lets an admitted telephone join the room, and says there who can hear. Returns a new device for the call.
    pub async fn join_as_telephone(&self, user: &OwnedUserId, meeting: &Meeting) -> Result<String, Refusal> {
        let room = self.engine.room(&meeting.room);
        if let (Some(Membership::Invite), details) = self.member(&meeting.room, user).await? {
            room.execute(RoomCommand::Join { user: user.clone(), details }).await?;
        }

        let body = Texts::of(meeting.language).telephone_can_hear;
        let content = raw(&json!({ "msgtype": "m.notice", "body": body, "io.alphorn.telephone": true }))?;
        let mut notice = NewEvent::new(user.clone(), "m.room.message", None, content);
        notice.transaction =
            Some(Transaction { user: user.clone(), device: String::new(), id: "notice".to_owned() });
        room.execute(RoomCommand::Event(notice)).await?;

        self.replace_device(user).await
    }

    /// One record makes both changes, because the account of a guest without a device ends.
    async fn replace_device(&self, user: &OwnedUserId) -> Result<String, Refusal> {
        let user = user.to_string();
        let device = secret::uppercase(self.engine.entropy(), DEVICE_CHARS);

        let decision = self.engine.decide(Aggregate::User(user.clone()), move |reader| {
            if reader.account(&user)?.is_none_or(|account| account.deactivated) {
                return Err(Refusal::forbidden("the account of the telephone has ended").into());
            }

            let deleted = reader
                .devices(&user)?
                .into_iter()
                .map(|old| AccountFact::DeviceDeleted { device: old.device });
            let created = AccountFact::DeviceCreated { device: device.clone(), display_name: None };
            Ok((deleted.chain([created]).map(Fact::Account).collect(), device.clone()))
        });
        decision.await
    }
}
