/** The announcement that administrators have set for everybody. */
import { Info, X } from "lucide-react";
import { useEffect, useState } from "react";
import { Button, IconButton } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useTranslation } from "../useTranslation.ts";
import { organisation } from "./organisationStore.ts";
import { logFailure } from "../../model/failureLog.ts";
import "./announcement.css";

const STORAGE_KEY = "alphorn.announcement";
/** Longer ones are collapsed. */
const COLLAPSE_CHARS = 180;
const REFRESH_INTERVAL_MS = 10 * 60 * 1000;

/** `closable`: the user can hide it on this device until the text changes. */
export function Announcement({ closable = false }: { closable?: boolean }) {
    const t = useTranslation();
    const { message, name } = useStore(organisation);
    const [hidden, setHidden] = useState(readHidden);
    const [whole, setWhole] = useState(false);
    useEffect(() => {
        const ask = (): void => void (document.visibilityState === "visible" && organisation.load());
        // Signed-in users have loaded it already.
        if (!closable) ask();
        const timer = setInterval(ask, REFRESH_INTERVAL_MS);
        return () => clearInterval(timer);
    }, [closable]);
    if (!message || (closable && hidden === message)) return null;
    const long = message.length > COLLAPSE_CHARS || message.split("\n").length > 4;
    const title = name ? t("shell.noticeOf", { name }) : t("shell.notice");
    return (
        <section className="announcement" aria-label={title}>
            <Info className="i s" aria-hidden="true" />
            <div className="grow">
                <p className={long && !whole ? "folded" : undefined} dir="auto">
                    <span className="lines">{message}</span>
                </p>
                {long && !whole && (
                    <Button variant="plain" size="small" onClick={() => setWhole(true)}>
                        {t("shell.wholeNotice")}
                    </Button>
                )}
            </div>
            {closable && (
                <IconButton
                    label={t("shell.hideNotice")}
                    onClick={() => {
                        saveHidden(message);
                        setHidden(message);
                    }}
                >
                    <X className="i s" aria-hidden="true" />
                </IconButton>
            )}
        </section>
    );
}

function readHidden(): string | null {
    try {
        return localStorage.getItem(STORAGE_KEY);
    } catch (error) {
        logFailure("Announcement", error);
        return null;
    }
}

function saveHidden(text: string): void {
    try {
        localStorage.setItem(STORAGE_KEY, text);
    } catch (error) {
        logFailure("Announcement", error);
        // Without storage it stays hidden until the page is closed.
    }
}
