/** What a change of a class or of a room's class would do. */
import type { Schemas } from "../../client/compliance/status.ts";
import { useTranslation } from "../useTranslation.ts";

export function Consequences({ preview }: { preview: Schemas["Preview"] }) {
    const t = useTranslation();
    if (preview.messages === 0 && !preview.is_partial) return <p>{t("classes.nothingGoes")}</p>;
    const rooms = t("classes.rooms", { count: preview.rooms });
    return (
        <p>
            <b>{t("classes.messagesGo", { count: preview.messages, rooms })}</b>{" "}
            {preview.is_partial && `${t("classes.partial")} `}
            {t("classes.delay")}
        </p>
    );
}
