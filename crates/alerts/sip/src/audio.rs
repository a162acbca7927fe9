//! The live sound of a call, for a conference.

use crate::{
    rtp::{Frame, Speech},
    stream::StreamHandle,
};

/// Live sound in both directions. From its first use until it is dropped, its owner sets the pace of all packets of the call, on
/// any thread. So the sound does not wait for the runtime.
pub struct CallAudio(pub(crate) StreamHandle);

impl CallAudio {
    /// Sends the next frame, and returns what has arrived since the last one. Call it every 20 ms. It does not block.
    pub fn exchange(&mut self, frame: &Frame) -> Vec<Speech> {
        let Some(stream) = self.0.get() else { return Vec::new() };
        let mut stream = stream.lock();
        stream.live.get_or_insert_default();
        stream.advance(*frame);
        stream.live.replace(Vec::new()).unwrap_or_default()
    }
}

impl Drop for CallAudio {
    fn drop(&mut self) {
        if let Some(stream) = self.0.get() {
            stream.lock().live = None;
        }
    }
}
