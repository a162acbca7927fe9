//! The short names of common emoji. Others, and an organisation's own, stay as `:name:`.

const NAMES: &str = "\
    +1=👍 thumbsup=👍 -1=👎 thumbsdown=👎 ok_hand=👌 clap=👏 wave=👋 pray=🙏 muscle=💪 raised_hands=🙌 \
    raised_hand=✋ hand=✋ handshake=🤝 v=✌️ crossed_fingers=🤞 point_up=☝️ point_up_2=👆 point_down=👇 \
    point_left=👈 point_right=👉 eyes=👀 smile=😄 smiley=😃 grinning=😀 grin=😁 laughing=😆 sweat_smile=😅 \
    joy=😂 rolling_on_the_floor_laughing=🤣 rofl=🤣 slightly_smiling_face=🙂 upside_down_face=🙃 wink=😉 \
    blush=😊 innocent=😇 heart_eyes=😍 star-struck=🤩 yum=😋 stuck_out_tongue=😛 \
    stuck_out_tongue_winking_eye=😜 hugging_face=🤗 thinking_face=🤔 thinking=🤔 saluting_face=🫡 \
    neutral_face=😐 expressionless=😑 smirk=😏 unamused=😒 face_with_rolling_eyes=🙄 grimacing=😬 \
    relieved=😌 pensive=😔 sleeping=😴 mask=😷 face_with_thermometer=🤒 exploding_head=🤯 partying_face=🥳 \
    sunglasses=😎 nerd_face=🤓 confused=😕 worried=😟 slightly_frowning_face=🙁 open_mouth=😮 astonished=😲 \
    flushed=😳 cry=😢 sob=😭 scream=😱 disappointed=😞 sweat=😓 weary=😩 rage=😡 angry=😠 skull=💀 \
    see_no_evil=🙈 facepalm=🤦 shrug=🤷 raising_hand=🙋 bow=🙇 heart=❤️ orange_heart=🧡 yellow_heart=💛 \
    green_heart=💚 blue_heart=💙 purple_heart=💜 broken_heart=💔 100=💯 boom=💥 fire=🔥 sparkles=✨ star=⭐ \
    zap=⚡ sunny=☀️ snowflake=❄️ four_leaf_clover=🍀 tada=🎉 confetti_ball=🎊 balloon=🎈 gift=🎁 trophy=🏆 \
    birthday=🎂 cake=🍰 pizza=🍕 coffee=☕ beer=🍺 beers=🍻 rocket=🚀 ambulance=🚑 rotating_light=🚨 \
    construction=🚧 hospital=🏥 pill=💊 bug=🐛 bulb=💡 bell=🔔 mega=📣 memo=📝 pushpin=📌 calendar=📆 mag=🔍 \
    lock=🔒 key=🔑 wrench=🔧 link=🔗 hourglass=⌛ alarm_clock=⏰ white_check_mark=✅ heavy_check_mark=✔️ \
    ballot_box_with_check=☑️ x=❌ heavy_plus_sign=➕ heavy_minus_sign=➖ question=❓ exclamation=❗ \
    warning=⚠️ no_entry=⛔ no_entry_sign=🚫 information_source=ℹ️ ok=🆗 arrow_right=➡️ arrow_left=⬅️ \
    arrow_up=⬆️ arrow_down=⬇️ red_circle=🔴 large_yellow_circle=🟡 large_green_circle=🟢 \
    large_blue_circle=🔵 one=1️⃣ two=2️⃣ three=3️⃣ four=4️⃣ five=5️⃣ skin-tone-2=🏻 skin-tone-3=🏼 \
    skin-tone-4=🏽 skin-tone-5=🏾 skin-tone-6=🏿";

fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    NAMES.split(' ').filter_map(|entry| entry.split_once('='))
}

/// Returns the emoji of a name, which can be followed by a skin tone: `+1::skin-tone-2`.
pub(super) fn symbol(name: &str) -> Option<String> {
    let find = |name| all().find(|(known, _)| *known == name).map(|(_, symbol)| symbol);
    let (base, tone) = name.split_once("::").map_or((name, None), |(base, tone)| (base, find(tone)));
    let base = find(base)?;
    Some(tone.map_or_else(|| base.to_owned(), |tone| format!("{}{tone}", base.trim_end_matches('\u{fe0f}'))))
}

/// Returns the name of an emoji, or the text itself if it has none.
pub(crate) fn short_name(symbol: &str) -> &str {
    let is_same = |known: &str| known.trim_end_matches('\u{fe0f}') == symbol.trim_end_matches('\u{fe0f}');
    all().find(|(_, known)| is_same(known)).map_or_else(|| symbol.trim_matches(':'), |(name, _)| name)
}
