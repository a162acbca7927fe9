/** The buttons inside the message field on phones: emoji, attachments, and the camera or, once there is text, "Send later". */
import { Camera, Clock, Plus, Smile } from "lucide-react";
import { useRef, type RefObject } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { IconButton } from "../../design/Button.tsx";
import { useTranslation } from "../useTranslation.ts";
import { openEmoji } from "./ComposerTools.tsx";
import type { ComposerText } from "./useComposer.ts";

interface Props {
    writing: ComposerText;
    field: RefObject<HTMLTextAreaElement | null>;
    timeline: Timeline;
    disabled: boolean;
    onAttach: (anchor: Element) => void;
    onPhotos: (files: Iterable<File>) => void;
    onLater: () => void;
}

export function PhoneTools({ writing, field, timeline, disabled, onAttach, onPhotos, onLater }: Props) {
    const t = useTranslation();
    const camera = useRef<HTMLInputElement>(null);
    return (
        <>
            <IconButton
                label={t("composer.emoji")}
                className="emoji-button"
                aria-haspopup="dialog"
                onClick={(event) => openEmoji(event.currentTarget, field, writing, timeline)}
            >
                <Smile className="i l" aria-hidden="true" />
            </IconButton>
            <IconButton
                label={t("composer.attach")}
                aria-haspopup="menu"
                disabled={disabled}
                onClick={(event) => onAttach(event.currentTarget)}
            >
                <Plus className="i l" aria-hidden="true" />
            </IconButton>
            {writing.text === "" && !disabled && (
                <IconButton label={t("composer.camera")} onClick={() => camera.current?.click()}>
                    <Camera className="i l" aria-hidden="true" />
                </IconButton>
            )}
            {writing.text !== "" && !disabled && (
                <IconButton label={t("composer.later")} onClick={onLater}>
                    <Clock className="i l" aria-hidden="true" />
                </IconButton>
            )}
            <input
                ref={camera}
                type="file"
                accept="image/*"
                capture="environment"
                hidden
                aria-label={t("composer.camera")}
                onChange={(event) => {
                    onPhotos(event.target.files ?? []);
                    event.target.value = "";
                }}
            />
        </>
    );
}
