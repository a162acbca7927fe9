/** The meetings of the signed-in user. */
import type { AlphornClient } from "../../client/client.ts";
import { Meetings } from "../../client/meetings/meetings.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";

const known = new WeakMap<AlphornClient["sdk"], Meetings>();

export function useMeetings(): Meetings {
    const { sdk } = useClient();
    const meetings = known.get(sdk) ?? new Meetings(sdk);
    known.set(sdk, meetings);
    return meetings;
}

export function copyLink(link: string): void {
    const show = (title: string): void => toasts.show({ title });
    navigator.clipboard.writeText(link).then(
        () => show(t("meetings.copied")),
        () => show(link),
    );
}
