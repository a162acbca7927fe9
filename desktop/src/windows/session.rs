//! The lock, the connection and the power of the user's session.

use windows::{
    Win32::System::{
        Power::{
            ES_CONTINUOUS, ES_DISPLAY_REQUIRED, ES_SYSTEM_REQUIRED, EXECUTION_STATE, SetThreadExecutionState,
        },
        RemoteDesktop::{
            WTS_CURRENT_SESSION, WTS_SESSIONSTATE_LOCK, WTSActive, WTSFreeMemory, WTSINFOEX_LEVEL1_W,
            WTSINFOEXW, WTSQuerySessionInformationW, WTSSessionInfoEx,
        },
    },
    core::PWSTR,
};

#[expect(unsafe_code, reason = "winsafe has no functions for sessions")]
fn information() -> Option<WTSINFOEX_LEVEL1_W> {
    let mut buffer = PWSTR::null();
    let mut size_bytes = 0;

    // SAFETY: the buffer is copied only if the call has filled it with a whole structure, and is freed once, afterwards.
    // The union has one member, which consists of integers.
    unsafe {
        WTSQuerySessionInformationW(
            None,
            WTS_CURRENT_SESSION,
            WTSSessionInfoEx,
            &mut buffer,
            &mut size_bytes,
        )
        .ok()?;
        let is_whole = !buffer.is_null() && size_bytes as usize >= size_of::<WTSINFOEXW>();
        let found = is_whole.then(|| buffer.0.cast::<WTSINFOEXW>().read_unaligned());
        WTSFreeMemory(buffer.0.cast());
        found.filter(|found| found.Level == 1).map(|found| found.Data.WTSInfoExLevel1)
    }
}

#[expect(unsafe_code, reason = "winsafe has no functions for power")]
fn require(state: EXECUTION_STATE) -> bool {
    // SAFETY: the call takes no pointers.
    unsafe { SetThreadExecutionState(state).0 != 0 }
}

pub fn session_name() -> String {
    information().map(|session| session.SessionId.to_string()).unwrap_or_default()
}

#[derive(Default)]
pub struct Session {
    is_kept_awake: bool,
}

impl Session {
    /// True unless Windows knows better.
    pub fn can_show(&self) -> bool {
        information().is_none_or(|session| {
            session.SessionState == WTSActive && session.SessionFlags != WTS_SESSIONSTATE_LOCK as i32
        })
    }

    /// Lasts as long as the thread. The display is left alone, so that a policy can still lock it.
    pub fn keep_awake(&mut self) {
        self.is_kept_awake = self.is_kept_awake || require(ES_CONTINUOUS | ES_SYSTEM_REQUIRED);
    }

    pub fn wake_display(&self) {
        require(ES_DISPLAY_REQUIRED);
    }
}
