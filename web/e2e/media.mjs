// Cameras and microphones with known content, and what arrives at the other end.

export const COLOURS = { red: [220, 30, 30], green: [30, 200, 30], blue: [30, 30, 220], grey: [120, 120, 120] };

/** For `Browser.visit`: the camera shows a colour and the microphone plays a tone. `checked`: no check before a call. */
export function withMedia(
    { colour, hz, screen = "grey", frameMs = 66, noise = false, realCamera = false },
    { checked = false } = {},
) {
    const prepare = async (context) => {
        await context.addInitScript(fakeMedia, {
            camera: COLOURS[colour],
            hz,
            screen: COLOURS[screen],
            frameMs,
            noise,
            realCamera,
        });
        if (checked) await context.addInitScript(() => (localStorage["alphorn.calls"] ??= '{"checked":true}'));
    };
    return { prepare };
}

/** Runs in the page. */
function fakeMedia({ camera, hz, screen, frameMs, noise, realCamera }) {
    if (!navigator.mediaDevices) return;
    /** The left half has the colour, and the right half is white. */
    const picture = (colour) => {
        const canvas = document.createElement("canvas");
        [canvas.width, canvas.height] = [640, 360];
        const pen = canvas.getContext("2d");
        let count = 0;
        const timer = setInterval(() => {
            pen.fillStyle = "white";
            pen.fillRect(0, 0, 640, 360);
            pen.fillStyle = `rgb(${colour.join(" ")})`;
            pen.fillRect(0, 0, 320, 360);
            // Something has to move, or the browser sends no frames.
            pen.fillStyle = "black";
            pen.fillRect((count++ * 4) % 640, 0, 8, 8);
            // With noise, the picture needs as much bandwidth as a real one.
            for (let dot = 0; noise && dot < 300; dot++) pen.fillRect(Math.random() * 640, Math.random() * 100, 6, 6);
        }, frameMs);
        const [track] = canvas.captureStream(15).getVideoTracks();
        track.addEventListener("ended", () => clearInterval(timer));
        return track;
    };
    const tone = () => {
        const audio = new AudioContext();
        const [oscillator, volume, target] = [
            audio.createOscillator(),
            audio.createGain(),
            audio.createMediaStreamDestination(),
        ];
        oscillator.frequency.value = hz;
        volume.gain.value = 0.5;
        oscillator.connect(volume).connect(target);
        oscillator.start();
        void audio.resume();
        return target.stream.getAudioTracks()[0];
    };
    // The browser's own test picture has the size that the client asks for, and costs as much as that of a camera.
    const capture = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    navigator.mediaDevices.getUserMedia = async ({ audio, video }) =>
        video && realCamera
            ? capture({ video })
            : new MediaStream([...(audio ? [tone()] : []), ...(video ? [picture(camera)] : [])]);
    navigator.mediaDevices.getDisplayMedia = async () => new MediaStream([picture(screen)]);
    // Remembers the sound that arrives.
    globalThis.remoteSounds = new Set();
    globalThis.peerConnections = [];
    const Connection = globalThis.RTCPeerConnection;
    globalThis.RTCPeerConnection = class extends Connection {
        constructor(...given) {
            super(...given);
            globalThis.peerConnections.push(this);
            this.addEventListener("track", ({ track }) => {
                if (track.kind === "audio") globalThis.remoteSounds.add(track);
            });
        }
    };
}

/** The pitches that arrive in a page or frame, in Hz, sorted. Silent tracks are left out. */
export function heardPitches(frame) {
    return frame.evaluate(async () => {
        globalThis.listening ??= new AudioContext();
        const audio = globalThis.listening;
        await audio.resume();
        const pitches = [];
        for (const track of globalThis.remoteSounds) {
            if (track.readyState !== "live") continue;
            const analyser = audio.createAnalyser();
            analyser.fftSize = 16384;
            analyser.smoothingTimeConstant = 0;
            const source = audio.createMediaStreamSource(new MediaStream([track]));
            source.connect(analyser);
            await new Promise((resolve) => setTimeout(resolve, 500));
            const powers = new Float32Array(analyser.frequencyBinCount);
            analyser.getFloatFrequencyData(powers);
            source.disconnect();
            const loudest = powers.indexOf(Math.max(...powers));
            if (powers[loudest] > -60) pitches.push((loudest * audio.sampleRate) / analyser.fftSize);
        }
        return pitches.sort((a, b) => a - b);
    });
}

/** Whether exactly these pitches arrive. */
export async function hears(frame, ...expected) {
    const heard = await heardPitches(frame);
    const wanted = [...expected].sort((a, b) => a - b);
    return heard.length === wanted.length && heard.every((hz, index) => Math.abs(hz - wanted[index]) < 12);
}

/** The colours in the middle of both halves of a video element, for example `red white`. */
export function seenColours(video) {
    return video.evaluate((element, colours) => {
        if (!element.videoWidth) return "nothing";
        const canvas = document.createElement("canvas");
        [canvas.width, canvas.height] = [element.videoWidth, element.videoHeight];
        const pen = canvas.getContext("2d");
        pen.drawImage(element, 0, 0);
        const names = { ...colours, white: [255, 255, 255], black: [0, 0, 0] };
        const nameAt = (x) => {
            const pixel = pen.getImageData(canvas.width * x, canvas.height / 2, 1, 1).data;
            const distance = (name) => names[name].reduce((sum, value, at) => sum + Math.abs(value - pixel[at]), 0);
            return Object.keys(names).sort((a, b) => distance(a) - distance(b))[0];
        };
        return `${nameAt(0.25)} ${nameAt(0.75)}`;
    }, COLOURS);
}

/** Starts to note when each of these pitches arrives in a page. `longestSilences` returns the result. */
export function recordPitches(page, pitches) {
    return page.evaluate((wanted) => {
        const audio = new AudioContext();
        // 43 ms of sound.
        const analyser = new AnalyserNode(audio, { fftSize: 2048, smoothingTimeConstant: 0 });
        const powers = new Float32Array(analyser.frequencyBinCount);
        const sources = new Map();
        globalThis.pitchTimes = Object.fromEntries(wanted.map((hz) => [hz, []]));
        setInterval(() => {
            for (const track of globalThis.remoteSounds) {
                if (track.readyState !== "live") sources.get(track)?.disconnect();
                if (sources.has(track)) continue;
                sources.set(track, audio.createMediaStreamSource(new MediaStream([track])));
                sources.get(track).connect(analyser);
            }
            analyser.getFloatFrequencyData(powers);
            // The tones have -20 dB. What a browser invents for lost packets fades below this limit.
            for (const hz of wanted) {
                const power = powers[Math.round((hz * analyser.fftSize) / audio.sampleRate)];
                if (power > -32) globalThis.pitchTimes[hz].push(Date.now());
            }
        }, 40);
    }, pitches);
}

/** For each recorded pitch, the longest time in milliseconds without it between `since` and now. */
export function longestSilences(page, since) {
    return page.evaluate((start) => {
        const longest = (heard) => {
            const times = [start, ...heard.filter((time) => time > start), Date.now()];
            return Math.max(...times.slice(1).map((time, index) => time - times[index]));
        };
        return Object.fromEntries(Object.entries(globalThis.pitchTimes).map(([hz, heard]) => [hz, longest(heard)]));
    }, since);
}

/** The browser's statistics of the open connections of a page. */
export function connectionStatistics(page) {
    return page.evaluate(async () => {
        const open = globalThis.peerConnections.filter((one) => one.connectionState !== "closed");
        return (await Promise.all(open.map((one) => one.getStats()))).flatMap((report) => [...report.values()]);
    });
}
