/** The preview of the first link in the text. It is sent with the message, unless the user removes it. */
import { X } from "lucide-react";
import { useEffect, useRef } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { linkPreviewsOf } from "../../client/messages/linkPreviews.ts";
import { firstWebLink, parseLinkPreview } from "../../model/linkPreview.ts";
import { IconButton } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { loadChecker } from "../contentChecks/gate.ts";
import { LinkPreviewCard } from "../timeline/LinkPreviewCard.tsx";
import { matrixLinkIn } from "../timeline/links.ts";
import { useTranslation } from "../useTranslation.ts";
import { logged } from "../../model/failureLog.ts";

/** While the user types an address, its beginning is not requested. */
const TYPING_MS = 900;
const PASTED_CHARACTERS_MIN = 5;

export default function LinkPreviewDraft({
    text,
    timeline: { roomId, threadId },
    encrypted,
}: {
    text: string;
    timeline: Timeline;
    encrypted: boolean;
}) {
    const t = useTranslation();
    const client = useClient();
    const previews = linkPreviewsOf(client);
    const enabled = useStore(previews);
    const cell = client.drafts.of(roomId, threadId).preview;
    const draft = useStore(cell);
    const url = firstWebLink(text, (href) => matrixLinkIn(href) !== null);
    const before = useRef("");
    useEffect(() => {
        if (!enabled) return;
        const pasted = (url ?? "").length - before.current.length >= PASTED_CHARACTERS_MIN;
        before.current = url ?? "";
        if (url === null || cell.getSnapshot()?.url === url) return;
        let here = true;
        const load = async (): Promise<void> => {
            const content = await loadChecker()
                .then((loaded) => loaded.mayPreview(client, url))
                .then((isAllowed) => (isAllowed ? previews.create(url, encrypted) : null))
                .catch(logged("LinkPreviewDraft", null));
            if (here) cell.set(content && { url, content });
        };
        const timer = setTimeout(() => void load(), pasted ? 0 : TYPING_MS);
        return () => {
            here = false;
            clearTimeout(timer);
        };
    }, [client, enabled, url, encrypted, previews, cell]);
    const preview = draft?.content && draft.url === url ? parseLinkPreview(draft.content, text) : null;
    if (!preview) return null;
    return (
        <div className="about link-draft">
            <LinkPreviewCard preview={preview} />
            <IconButton
                label={t("composer.removePreview")}
                onClick={() => cell.set({ url: preview.url, content: null })}
            >
                <X className="i s" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
