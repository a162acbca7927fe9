/** Several messages that cannot be decrypted, collapsed to one line with the reason of the latest. */
import { Suspense, useState } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { language } from "../../i18n/i18n.ts";
import { lazy } from "../lazy.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Message } from "./Message.tsx";

const DecryptionError = lazy(() =>
    language.loadNamespace("keys").then(() => import("../security/DecryptionError.tsx")),
);

export function LockedMessages({ items, timeline }: { items: readonly MessageItem[]; timeline: Timeline }) {
    const t = useTranslation();
    const [open, setOpen] = useState(false);
    if (open) {
        return (
            <div>
                {items.map((item) => (
                    <Message key={item.key} item={item} first last timeline={timeline} />
                ))}
            </div>
        );
    }
    return (
        <div className="locked-group">
            <Suspense fallback={<p className="locked">{t("timeline.lockedCount", { count: items.length })}</p>}>
                <DecryptionError item={items.at(-1)!} count={items.length} />
            </Suspense>
            <button type="button" className="unfold sm" onClick={() => setOpen(true)}>
                {t("timeline.showEach")}
            </button>
        </div>
    );
}
