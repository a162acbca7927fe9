/** Plays speech from the server, and only when somebody asks for it. */
import { Play } from "lucide-react";
import { useEffect, useState } from "react";
import type { AlertsApi, Schemas, Summary } from "../../client/alerts/api.ts";
import { fromBase64 } from "../../client/bytes.ts";
import { Button } from "../../design/Button.tsx";
import { ErrorText } from "../ErrorLine.tsx";
import { useAlertAction } from "../data/useAlerts.ts";
import { useTranslation } from "../useTranslation.ts";

interface Props {
    label: string;
    load: (api: AlertsApi) => Promise<Schemas["Sound"]>;
    onPlay?: () => void;
}

export function ListenButton({ label, load, onPlay }: Props) {
    const action = useAlertAction();
    const [sound, setSound] = useState<Schemas["Sound"] | null>(null);
    const [url, setUrl] = useState<string | null>(null);

    useEffect(() => {
        if (!sound) return;
        const created = URL.createObjectURL(new Blob([fromBase64(sound.wav)], { type: "audio/wav" }));
        setUrl(created);
        return () => URL.revokeObjectURL(created);
    }, [sound]);

    return (
        <div className="al-listen">
            {url ? (
                <audio src={url} controls autoPlay aria-label={label} onPlay={onPlay} />
            ) : (
                <Button
                    busy={action.busy}
                    disabled={action.busy}
                    onClick={() => action.run((api) => load(api).then(setSound))}
                >
                    <Play className="i" aria-hidden="true" />
                    {label}
                </Button>
            )}
            {sound?.spoken && (
                <p className="hint al-text">
                    <span className="lines">{sound.spoken}</span>
                </p>
            )}
            {action.error && <ErrorText text={action.error} />}
        </div>
    );
}

/** The words of the person who has raised an alert by phone. */
export function Recording({ alert, onPlay }: { alert: Summary } & Pick<Props, "onPlay">) {
    const t = useTranslation();
    if (!alert.has_recording) return null;
    return <ListenButton label={t("alerts.hearCaller")} load={(api) => api.recording(alert.id)} onPlay={onPlay} />;
}
