// A camera and a microphone for the tests of blur and noise suppression: a person in a striped shirt in front of a striped
// poster, and a voice with the beep of a monitor.
import { until } from "./harness.mjs";

/** From now on, the devices that a page opens show the ward. `openedDevices` in the page lists them. */
export async function enterWard(page) {
    await page.evaluate(defineCamera);
    await page.evaluate(defineMicrophone);
    await page.evaluate(() => {
        globalThis.openedDevices = [];
        navigator.mediaDevices.getUserMedia = async ({ audio, video }) => {
            const track = video ? globalThis.wardCamera() : globalThis.wardMicrophone();
            globalThis.openedDevices.push({ track, id: (video ?? audio).deviceId?.exact });
            if (video?.backgroundBlur && globalThis.cameraBlurs)
                track.getSettings = () => ({ backgroundBlur: globalThis.cameraBlurs });
            return new MediaStream([track]);
        };
    });
}

function defineCamera() {
    const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 360 });
    const pen = canvas.getContext("2d");
    const box = (colour, ...place) => {
        pen.fillStyle = colour;
        pen.fillRect(...place);
    };
    const oval = (colour, ...place) => {
        pen.fillStyle = colour;
        pen.beginPath();
        pen.ellipse(...place, 0, 0, 2 * Math.PI);
        pen.fill();
    };
    const stripes = (left, top) => {
        for (let index = 0; index < 8; index++) box(index % 2 ? "white" : "black", left + index * 8, top, 8, 40);
    };
    setInterval(() => {
        box("#cfd6d2", 0, 0, 640, 360);
        stripes(32, 60);
        oval("#27477a", 320, 370, 150, 145);
        oval("#c48c6c", 320, 210, 28, 40);
        oval("#38241a", 320, 115, 64, 72);
        oval("#dca584", 320, 142, 54, 68);
        for (const x of [298, 342]) {
            oval("white", x, 132, 11, 5);
            oval("#38241a", x, 132, 5, 5);
            oval("#38241a", x, 119, 13, 2);
        }
        oval("#c48c6c", 320, 156, 9, 7);
        oval("#a5504c", 320, 180, 18, 3 + Math.random() * 4);
        stripes(288, 280);
    }, 200);
    globalThis.wardCamera = () => canvas.captureStream().getVideoTracks()[0];
}

function defineMicrophone() {
    const audio = new AudioContext({ sampleRate: 48_000 });
    const wave = (cycles) => Math.sin(2 * Math.PI * cycles);
    /** An "ah" with a falling pitch, which lasts 0.4 s. */
    const vowel = (time) => {
        let sum = 0;
        for (let harmonic = 1; harmonic < 20; harmonic++) {
            const formant = (hz) => 1 / (1 + (harmonic - hz / 150) ** 2);
            sum += wave(harmonic * (170 - 50 * time) * time) * (1 / harmonic + formant(700) + formant(1200) / 2);
        }
        return 0.08 * sum * wave(time / 0.8);
    };
    const buffer = audio.createBuffer(1, 48_000, 48_000);
    const sample = (time) => (time < 0.4 ? vowel(time) : 0) + 0.05 * wave(3_750 * time);
    buffer.copyToChannel(
        Float32Array.from({ length: 48_000 }, (_, at) => sample(at / 48_000)),
        0,
    );
    const source = new AudioBufferSourceNode(audio, { buffer, loop: true });
    source.start();
    globalThis.wardMicrophone = () => {
        void audio.resume();
        return source.connect(audio.createMediaStreamDestination()).stream.getAudioTracks()[0];
    };
}

/** What arrives during one second: `voice beep`, `voice`, `beep` or nothing. */
export function heardInWard(page) {
    return page.evaluate(async () => {
        globalThis.listening ??= new AudioContext();
        const audio = globalThis.listening;
        await audio.resume();
        const analyser = new AnalyserNode(audio, { fftSize: 2048, smoothingTimeConstant: 0 });
        const live = [...globalThis.remoteSounds].filter((track) => track.readyState === "live");
        const sources = live.map((track) => audio.createMediaStreamSource(new MediaStream([track])));
        for (const source of sources) source.connect(analyser);
        const powers = new Float32Array(analyser.frequencyBinCount);
        const isLoud = (hz) => powers[Math.round((hz * analyser.fftSize) / audio.sampleRate)] > -55;
        const counts = { voice: 0, beep: 0 };
        for (let count = 0; count < 25; count++) {
            await new Promise((resolve) => setTimeout(resolve, 40));
            analyser.getFloatFrequencyData(powers);
            counts.voice += isLoud(150);
            counts.beep += isLoud(3_750);
        }
        for (const source of sources) source.disconnect();
        return Object.keys(counts)
            .filter((name) => counts[name] > 3)
            .join(" ");
    });
}

/** Starts to note for every frame that a page receives what is sharp in it: `person poster`, `person` or nothing. */
export function watchWard(page) {
    return page.evaluate(() => {
        globalThis.wardFrames = [];
        const pen = new OffscreenCanvas(640, 360).getContext("2d", { willReadFrequently: true });
        const places = { person: [300, 300], poster: [44, 80] };
        const isSharp = (name) => {
            const greens = pen.getImageData(...places[name], 40, 1).data.filter((_, at) => at % 4 === 1);
            return greens.filter((green, at) => Math.abs(green - greens[at + 8]) > 100).length > 12;
        };
        const write = (frame) => {
            pen.drawImage(frame, 0, 0, 640, 360);
            frame.close();
            globalThis.wardFrames.push(Object.keys(places).filter(isSharp).join(" "));
        };
        const watch = ({ track }) => {
            if (track.kind !== "video" || track.readyState !== "live") return;
            const { readable } = new globalThis.MediaStreamTrackProcessor({ track, maxBufferSize: 30 });
            readable.pipeTo(new WritableStream({ write })).catch(() => undefined);
        };
        const follow = (connection) => connection.addEventListener("track", watch);
        for (const connection of globalThis.peerConnections) {
            connection.getReceivers().forEach(watch);
            follow(connection);
        }
        globalThis.RTCPeerConnection = class extends globalThis.RTCPeerConnection {
            constructor(...given) {
                super(...given);
                follow(this);
            }
        };
    });
}

/** The notes about all frames since `watchWard`. */
export const framesOfWard = (page) => page.evaluate(() => globalThis.wardFrames);

/** Waits for new frames in which exactly these things are sharp. */
export async function seesInWard(page, sharp) {
    const { length } = await framesOfWard(page);
    const matches = async () => (await framesOfWard(page)).slice(length).filter((frame) => frame === sharp);
    await until(`frames that show: ${sharp}`, async () => (await matches()).length >= 3);
}

/** Waits until exactly these sounds arrive. */
export function hearsInWard(page, sounds) {
    return until(`the sounds: ${sounds}`, async () => (await heardInWard(page)) === sounds);
}
