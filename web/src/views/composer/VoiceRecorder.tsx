/** Records a voice message. Replaces the message field. */
import { ArrowUp, Square, Trash2 } from "lucide-react";
import { useEffect, useRef, useState } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { waveformBars, formatDuration } from "../../model/files.ts";
import { IconButton } from "../../design/Button.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useClient } from "../ClientContext.ts";
import { AudioPlayer } from "../timeline/AudioMessage.tsx";
import { useTranslation } from "../useTranslation.ts";
import { RECORDING_MAX_MS, Recorder, type Recording } from "./recorder.ts";
import { fileMessage } from "./prepareFile.ts";
import { sendMessage } from "./sendDraft.ts";
import { addAttachments } from "./attachments.ts";

const LIVE_BARS = 60;

const fileOf = ({ blob }: Recording, name: string): File =>
    new File([blob], `${name}.${blob.type === "audio/ogg" ? "ogg" : "m4a"}`, { type: blob.type });

export default function VoiceRecorder({ timeline, onDone }: { timeline: Timeline; onDone: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const recorder = useRef<Recorder | null>(null);
    const [live, setLive] = useState<{ bars: readonly number[]; ms: number }>({ bars: [], ms: 0 });
    const [done, setDone] = useState<(Recording & { url: string }) | null>(null);
    const done$ = useRef(onDone);
    done$.current = onDone;
    const { roomId, threadId } = timeline;
    /** The user has sent or discarded it. */
    const isSettled = useRef(false);
    const settle = (): void => {
        isSettled.current = true;
        onDone();
    };

    useEffect(() => {
        let gone = false;
        const warn = (event: Event): void => event.preventDefault();
        addEventListener("beforeunload", warn);
        // After a look into another chat, the recording waits as an attachment.
        const keep = (recording: Recording | null): void => {
            const files = recording ? [fileOf(recording, t("timeline.voice"))] : [];
            addAttachments(client.drafts.of(roomId, threadId).files, files, null);
        };
        Recorder.start((loud, ms) => setLive({ bars: loud.slice(-LIVE_BARS), ms })).then(
            (started) => {
                if (gone) return started.cancel();

                recorder.current = started;
                // Whatever has ended it, the recording waits until it is sent or discarded.
                void started.ended.then(async () => {
                    if (!started.isStopped && !gone) toasts.show({ title: t("composer.microphoneEnded") });
                    const recording = await started.stop();
                    if (gone || isSettled.current) return;

                    if (recording) return setDone({ ...recording, url: URL.createObjectURL(recording.blob) });
                    toasts.show({ title: t("composer.nothingRecorded") });
                    done$.current();
                });
            },
            () => {
                if (gone) return;
                toasts.show({ title: t("composer.noMicrophone"), text: t("composer.noMicrophoneText") });
                done$.current();
            },
        );
        return () => {
            gone = true;
            if (isSettled.current) recorder.current?.cancel();
            else void recorder.current?.stop().then(keep);
            removeEventListener("beforeunload", warn);
            recorder.current = null;
        };
    }, [t, client, roomId, threadId]);
    useEffect(() => () => void (done && URL.revokeObjectURL(done.url)), [done]);

    const listen = (): void => void recorder.current?.stop();
    const send = async (): Promise<void> => {
        const recording = await recorder.current?.stop();
        // The second of two presses finds it settled, and a closed chat has kept it as an attachment.
        if (!recording || isSettled.current || !recorder.current) return;
        settle();

        const { blob, durationMs, waveform } = recording;
        const { name } = fileOf(recording, t("timeline.voice"));
        const duration = Math.round(durationMs);
        const extra = {
            "org.matrix.msc1767.text": t("timeline.voice"),
            "org.matrix.msc1767.audio": { duration, waveform },
            "org.matrix.msc3245.voice": {},
        };
        const info = { mimetype: blob.type, size: blob.size, duration };
        await sendMessage(
            client,
            timeline,
            fileMessage(name, { msgtype: "m.audio", info, extra, blob, thumbnail: null }, null),
        );
    };
    useEffect(() => {
        if (live.ms > RECORDING_MAX_MS && !done && recorder.current) listen();
    });
    return (
        <div
            className="recording"
            role="group"
            aria-label={t("timeline.voice")}
            onKeyDown={(event) => {
                if (event.key !== "Escape") return;
                event.preventDefault();
                settle();
            }}
        >
            <IconButton label={t("composer.discard")} onClick={settle}>
                <Trash2 className="i" aria-hidden="true" />
            </IconButton>
            {done ? (
                <div className="voice">
                    <AudioPlayer url={done.url} file={done} onPlay={() => undefined} label={t("timeline.voice")} />
                </div>
            ) : (
                <>
                    <span className="rec" aria-hidden="true" />
                    <span className="nums" role="timer" aria-label={t("composer.recording")}>
                        {formatDuration(live.ms)}
                    </span>
                    <div className="wave live grow" aria-hidden="true">
                        {waveformBars(
                            live.bars.length > 0 ? [...live.bars, 0.2] : undefined,
                            Math.max(1, live.bars.length),
                        ).map((height, index) => (
                            <i key={index} className="past" style={{ height: `${Math.round(height * 100)}%` }} />
                        ))}
                    </div>
                    <IconButton label={t("composer.stopRecording")} autoFocus onClick={listen}>
                        <Square className="i s fill" aria-hidden="true" />
                    </IconButton>
                </>
            )}
            <IconButton label={t("composer.send")} className="send end" onClick={() => client.drafts.handOver(send())}>
                <ArrowUp className="i" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
