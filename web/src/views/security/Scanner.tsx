/** Scans a QR code with the camera. */
import decodeQR from "qr/decode.js";
import { useEffect, useRef, useState } from "react";
import { bytesToText, textToBytes } from "../../model/qr.ts";
import { useTranslation } from "../useTranslation.ts";
import { logFailure } from "../../model/failureLog.ts";

const SCAN_INTERVAL_MS = 200;
const SIDE_MAX = 720;

export async function hasCamera(): Promise<boolean> {
    try {
        return (await navigator.mediaDevices.enumerateDevices()).some((one) => one.kind === "videoinput");
    } catch (error) {
        logFailure("Scanner", error);
        return false;
    }
}

/** Calls `onSeen` for each code until it returns true. */
export function Scanner({ onSeen }: { onSeen: (bytes: Uint8Array) => Promise<boolean> }) {
    const t = useTranslation();
    const video = useRef<HTMLVideoElement>(null);
    const seen = useRef(onSeen);
    const [refused, setRefused] = useState(false);
    useEffect(() => {
        seen.current = onSeen;
    }, [onSeen]);
    useEffect(() => {
        let stream: MediaStream | null = null;
        let over = false;
        const canvas = document.createElement("canvas");
        const look = async (): Promise<void> => {
            const bytes = video.current ? codeIn(video.current, canvas) : null;
            const done = bytes !== null && (await seen.current(bytes));
            if (!over && !done) setTimeout(() => void look(), SCAN_INTERVAL_MS);
        };
        navigator.mediaDevices
            .getUserMedia({ video: { facingMode: "environment" }, audio: false })
            .then(async (opened) => {
                stream = opened;
                if (over || !video.current) return stop(opened);
                video.current.srcObject = opened;
                await video.current.play();
                await look();
            })
            .catch(() => setRefused(true));
        return () => {
            over = true;
            if (stream) stop(stream);
        };
    }, []);
    if (refused) return <p className="hint">{t("security.noCamera")}</p>;
    return <video ref={video} className="scan" muted playsInline aria-label={t("security.scanning")} />;
}

function stop(stream: MediaStream): void {
    for (const track of stream.getTracks()) track.stop();
}

function codeIn(video: HTMLVideoElement, canvas: HTMLCanvasElement): Uint8Array | null {
    const { videoWidth, videoHeight } = video;
    if (videoWidth === 0) return null;
    const scale = Math.min(1, SIDE_MAX / Math.max(videoWidth, videoHeight));
    canvas.width = Math.round(videoWidth * scale);
    canvas.height = Math.round(videoHeight * scale);
    const context = canvas.getContext("2d", { willReadFrequently: true });
    if (!context) return null;
    context.drawImage(video, 0, 0, canvas.width, canvas.height);
    try {
        return textToBytes(
            decodeQR(context.getImageData(0, 0, canvas.width, canvas.height), { textDecoder: bytesToText }),
        );
    } catch {
        return null;
    }
}
