/** Crops a photo, and blacks out parts of it. The result is drawn again, so it has nothing of what was removed. */
import { useEffect, useRef, useState, type KeyboardEvent, type PointerEvent } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { showError } from "../showError.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import "./photoEditor.css";

/** In fractions of the picture. */
interface Area {
    x: number;
    y: number;
    width: number;
    height: number;
}

type Step = Area & { kind: "crop" | "cover" };

/** Phones refuse larger canvases. */
const PIXELS_MAX = 16_000_000;
const KEY_STEP = 0.02;
const MIDDLE: Area = { x: 0.25, y: 0.25, width: 0.5, height: 0.5 };
const ARROWS: Readonly<Record<string, [number, number]>> = {
    ArrowLeft: [-1, 0],
    ArrowRight: [1, 0],
    ArrowUp: [0, -1],
    ArrowDown: [0, 1],
};

const within = (value: number, least: number, most: number): number => Math.min(most, Math.max(least, value));

function paint(canvas: HTMLCanvasElement, photo: ImageBitmap, steps: readonly Step[]): void {
    const scale = Math.min(1, Math.sqrt(PIXELS_MAX / (photo.width * photo.height)));
    const context = canvas.getContext("2d")!;
    Object.assign(canvas, { width: photo.width * scale, height: photo.height * scale });
    context.drawImage(photo, 0, 0, canvas.width, canvas.height);
    for (const step of steps) {
        const [x, y] = [Math.floor(step.x * canvas.width), Math.floor(step.y * canvas.height)];
        const [width, height] = [Math.ceil(step.width * canvas.width), Math.ceil(step.height * canvas.height)];
        if (step.kind === "cover") context.fillRect(x, y, width, height);
        else {
            const pixels = context.getImageData(x, y, width, height);
            Object.assign(canvas, { width, height });
            context.putImageData(pixels, 0, 0);
        }
    }
}

function Selector({ area, onArea }: { area: Area | null; onArea: (area: Area | null) => void }) {
    const t = useTranslation();
    const start = useRef<[number, number]>([0, 0]);
    const pointOf = ({ currentTarget, clientX, clientY }: PointerEvent): [number, number] => {
        const { left, top, width, height } = currentTarget.getBoundingClientRect();
        return [within((clientX - left) / width, 0, 1), within((clientY - top) / height, 0, 1)];
    };
    const drag = (event: PointerEvent): void => {
        if (!event.currentTarget.hasPointerCapture(event.pointerId)) return;
        const [[fromX, fromY], [toX, toY]] = [start.current, pointOf(event)];
        const [width, height] = [Math.abs(toX - fromX), Math.abs(toY - fromY)];
        onArea(width && height ? { x: Math.min(fromX, toX), y: Math.min(fromY, toY), width, height } : null);
    };
    const press = (event: KeyboardEvent): void => {
        const arrow = ARROWS[event.key];
        if (!arrow) return;
        event.preventDefault();
        const [right, down, { x, y, width, height }] = [arrow[0] * KEY_STEP, arrow[1] * KEY_STEP, area ?? MIDDLE];
        if (event.shiftKey)
            onArea({
                x,
                y,
                width: within(width + right, KEY_STEP, 1 - x),
                height: within(height + down, KEY_STEP, 1 - y),
            });
        else onArea({ x: within(x + right, 0, 1 - width), y: within(y + down, 0, 1 - height), width, height });
    };
    return (
        <svg
            viewBox="0 0 1 1"
            preserveAspectRatio="none"
            role="application"
            aria-label={t("messages.selectHint")}
            tabIndex={0}
            onKeyDown={press}
            onPointerMove={drag}
            onPointerDown={(event) => {
                event.currentTarget.setPointerCapture(event.pointerId);
                start.current = pointOf(event);
                onArea(null);
            }}
        >
            {area && <rect {...area} />}
        </svg>
    );
}

export function PhotoEditor({
    file,
    onSave,
    onClose,
}: {
    file: File;
    onSave: (file: File) => void;
    onClose: () => void;
}) {
    const t = useTranslation();
    const action = useAsyncAction();
    const [canvas, setCanvas] = useState<HTMLCanvasElement | null>(null);
    const [photo, setPhoto] = useState<ImageBitmap | null>(null);
    const [steps, setSteps] = useState<readonly Step[]>([]);
    const [area, setArea] = useState<Area | null>(null);
    useEffect(() => void createImageBitmap(file).then(setPhoto, showError), [file]);
    useEffect(() => void (canvas && photo && paint(canvas, photo, steps)), [canvas, photo, steps]);
    const apply = (kind: Step["kind"]): void => {
        if (area) setSteps([...steps, { ...area, kind }]);
        setArea(null);
        canvas?.parentElement?.querySelector("svg")?.focus();
        // The dialog then ignores a click outside.
        canvas?.dispatchEvent(new Event("input", { bubbles: true }));
    };
    const save = async (): Promise<void> => {
        const type = file.type === "image/jpeg" ? file.type : "image/png";
        const blob = await new Promise<Blob | null>((resolve) => canvas?.toBlob(resolve, type, 0.92));
        if (!blob) throw new Error("the photo cannot be encoded");

        // The old name can say what was removed, such as the name of a patient.
        onSave(new File([blob], `${t("messages.photoName")}.${type === "image/png" ? "png" : "jpg"}`, { type }));
    };
    // A selection that was not applied must not pass for a covered name.
    const footer = (
        <>
            <Button onClick={onClose}>{t("composer.cancel")}</Button>
            <Button
                variant="primary"
                disabled={!photo || steps.length === 0 || !!area}
                busy={action.busy}
                onClick={() => void action.run(save)}
            >
                {t("messages.usePhoto")}
            </Button>
        </>
    );
    return (
        <Dialog wide title={t("messages.editPhoto")} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <p className="hint">{t("messages.selectHint")}</p>
            <div className="photo-editor">
                <canvas ref={setCanvas} />
                <Selector area={area} onArea={setArea} />
            </div>
            <div className="row wrap">
                <Button disabled={!area} onClick={() => apply("cover")}>
                    {t("messages.cover")}
                </Button>
                <Button disabled={!area} onClick={() => apply("crop")}>
                    {t("messages.crop")}
                </Button>
                <Button
                    disabled={!area && steps.length === 0}
                    onClick={() => (area ? setArea(null) : setSteps(steps.slice(0, -1)))}
                >
                    {t("timeline.undo")}
                </Button>
            </div>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}
