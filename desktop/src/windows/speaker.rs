//! Sound, and the volume of the default device.
#![expect(unsafe_code, reason = "no safe library has the volume of a device")]

use windows::Win32::{
    Media::Audio::{
        Endpoints::IAudioEndpointVolume, IMMDeviceEnumerator, MMDeviceEnumerator, eConsole, eRender,
    },
    System::Com::{CLSCTX_ALL, COINIT_APARTMENTTHREADED, CoCreateInstance, CoInitializeEx},
};
use winsafe::{PlaySound, Snd};

use crate::sound::{RATE, Speaker};

pub const SPEAKER: Speaker = Speaker { exists: || volume().is_ok(), turn_up, play };

fn volume() -> windows::core::Result<IAudioEndpointVolume> {
    // SAFETY: these calls take no pointers, and COM is initialised first.
    unsafe {
        let _it_may_be_initialised = CoInitializeEx(None, COINIT_APARTMENTTHREADED);
        let devices: IMMDeviceEnumerator = CoCreateInstance(&MMDeviceEnumerator, None, CLSCTX_ALL)?;
        devices.GetDefaultAudioEndpoint(eRender, eConsole)?.Activate(CLSCTX_ALL, None)
    }
}

fn turn_up() {
    // SAFETY: the only pointers are event contexts, which may be null.
    unsafe {
        let _it_plays_as_it_is = volume().and_then(|volume| {
            volume.SetMute(false, std::ptr::null())?;
            volume.SetMasterVolumeLevelScalar(volume.GetMasterVolumeLevelScalar()?.max(0.5), std::ptr::null())
        });
    }
}

fn play(samples: &[u8]) -> bool {
    let (size, number) = (samples.len() as u32, u32::to_le_bytes);
    let header = [
        *b"RIFF",
        number(size + 36),
        *b"WAVE",
        *b"fmt ",
        number(16),
        [1, 0, 1, 0],
        number(RATE),
        number(2 * RATE),
        [2, 0, 16, 0],
        *b"data",
        number(size),
    ];
    PlaySound(Snd::MemSync {
        src: &[header.as_flattened(), samples].concat(),
        default: false,
        stop: true,
        sentry: true,
    })
    .is_ok()
}
