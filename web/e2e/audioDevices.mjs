// The audio devices of a page: what its speakers play, and a headset that can be unplugged. Unlike `hears` of media.mjs,
// this includes tones, and leaves out sound that arrives but is not played.
import { until } from "./harness.mjs";
import { withMedia } from "./media.mjs";

const TOLERANCE_HZ = 15;
const LISTENING_MS = 1_000;

/** For `Browser.visit`: the built-in microphone has the pitch `hz`, and that of the headset, if any, `headsetHz`. */
export function withAudioDevices({ hz, headsetHz }) {
    const prepare = async (context) => {
        await withMedia({ colour: "red", hz }, { checked: true }).prepare(context);
        await context.addInitScript(shareContext);
        await context.addInitScript(simulateDevices, { builtin: hz, headset: headsetHz });
        await context.addInitScript(recordSpeakers);
    };

    return { prepare };
}

/** Runs in the page. Each context has a thread with real-time priority, so several would starve a small machine. */
function shareContext() {
    let audio;
    globalThis.testAudio = () => (audio ??= new AudioContext());
}

/** Runs in the page. */
function simulateDevices(pitches) {
    const { mediaDevices } = navigator;
    if (!mediaDevices) return;

    let plugged = Object.keys(pitches).filter((id) => pitches[id]);
    const tracks = [];
    if (pitches.headset) localStorage["alphorn.calls"] = '{"checked":true,"microphone":"headset","speaker":"headset"}';

    mediaDevices.enumerateDevices = async () =>
        ["audioinput", "audiooutput"].flatMap((kind) =>
            plugged.map((id) => ({ kind, deviceId: id, groupId: id, label: id })),
        );

    mediaDevices.getUserMedia = async (wanted) => {
        const id = wanted.audio.deviceId?.exact ?? plugged[0];
        if (globalThis.refusesMicrophone) throw new DOMException("refused", "NotAllowedError");
        if (!plugged.includes(id)) throw new DOMException("unplugged", "NotFoundError");

        const audio = globalThis.testAudio();
        const tone = new OscillatorNode(audio, { frequency: pitches[id] });
        const { stream } = tone
            .connect(new GainNode(audio, { gain: 0.3 }))
            .connect(audio.createMediaStreamDestination());
        tone.start();

        tracks.push(Object.assign(stream.getTracks()[0], { getSettings: () => ({ deviceId: id, groupId: id }) }));
        return stream;
    };

    HTMLMediaElement.prototype.setSinkId = async function (id) {
        if (id && !plugged.includes(id)) throw new DOMException("unplugged", "NotFoundError");
        this.speaker = id;
    };

    globalThis.openMicrophones = () => tracks.filter((track) => track.readyState === "live");
    globalThis.plug = (ids) => {
        plugged = ids;
        for (const track of globalThis.openMicrophones())
            if (!ids.includes(track.getSettings().deviceId)) track.dispatchEvent(new Event("ended"));
        mediaDevices.dispatchEvent(new Event("devicechange"));
    };
}

/** Runs in the page: notes the loudest pitches of each audio element, and of what Web Audio plays. */
function recordSpeakers() {
    const SILENCE_DB = -55;
    const RANGE_DB = 15;
    const INTERVAL_MS = 200;
    // Two thirds of a second, so that a busy page does not miss a short tone.
    const OPTIONS = { fftSize: 32_768, smoothingTimeConstant: 0 };
    const { connect } = AudioNode.prototype;
    const { play } = HTMLMediaElement.prototype;
    const taps = new Map();

    AudioNode.prototype.connect = function (target, ...rest) {
        if (target instanceof AudioDestinationNode)
            taps.set(this, { analyser: connect.call(this, new AnalyserNode(this.context, OPTIONS)), isOn: () => true });
        return connect.call(this, target, ...rest);
    };

    const { disconnect } = AudioNode.prototype;
    AudioNode.prototype.disconnect = function (...targets) {
        taps.delete(this);
        disconnect.apply(this, targets);
    };

    HTMLMediaElement.prototype.play = function () {
        const [track] = this.srcObject?.getAudioTracks() ?? [];
        if (track) {
            const audio = globalThis.testAudio();
            const source = audio.createMediaStreamSource(new MediaStream([track]));
            const isOn = () => !this.paused && !this.muted && this.srcObject?.getTracks().includes(track);
            taps.set(this, { source, analyser: source.connect(new AnalyserNode(audio, OPTIONS)), isOn });
        }
        return play.call(this);
    };

    globalThis.played = [];
    // Up to about 3 kHz.
    const powers = new Float32Array(OPTIONS.fftSize / 16);
    setInterval(() => {
        for (const [{ speaker }, { analyser, isOn }] of taps) {
            if (!isOn()) continue;

            analyser.getFloatFrequencyData(powers);
            const threshold = Math.max(SILENCE_DB, Math.max(...powers) - RANGE_DB);
            const binHz = analyser.context.sampleRate / OPTIONS.fftSize;
            powers.forEach((power, bin) => {
                const isPeak = power > threshold && power >= powers[bin - 1] && power > powers[bin + 1];
                if (isPeak) globalThis.played.push({ hz: bin * binHz, speaker: speaker || "builtin" });
            });
        }
    }, INTERVAL_MS);
}

const takePlayed = (page) => page.evaluate(() => globalThis.played.splice(0));
const isNear = (one, other) => Math.abs(one - other) < TOLERANCE_HZ;

/** Waits until a speaker plays this pitch. What it has played before does not count. */
export async function plays(page, what, hz, speaker = "builtin") {
    await takePlayed(page);
    await until(what, async () =>
        (await takePlayed(page)).some((one) => isNear(one.hz, hz) && one.speaker === speaker),
    );
}

/** Waits for a second with the pitch `hz`, and without any of the `unwanted` ones. */
export async function playsWithout(page, what, hz, ...unwanted) {
    let played = [];
    const has = (pitch) => played.some((one) => isNear(one.hz, pitch));

    await until(what, async () => {
        await takePlayed(page);
        await page.waitForTimeout(LISTENING_MS);

        played = await takePlayed(page);
        return has(hz) && !unwanted.some(has);
    }).catch(async ({ message }) => {
        const pitches = new Set(played.map((one) => Math.round(one.hz)));
        const texts = await page.locator(".call-status, .call-name").allTextContents();
        throw new Error(`${message}; the page plays [${[...pitches]}] and says "${texts.join(" ")}"`);
    });
}

/** From now on, exactly these devices are plugged in: "builtin" or "headset". */
export const plug = (page, ...ids) => page.evaluate((all) => globalThis.plug(all), ids);

export const openMicrophones = (page) => page.evaluate(() => globalThis.openMicrophones().length);
