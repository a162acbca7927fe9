/** Name, topic and avatar. */
import { useId, useRef, useState } from "react";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import type { PageProps } from "./pageProps.ts";
import { PermissionHint } from "./PermissionHint.tsx";

const IMAGE_TYPES = "image/png,image/jpeg,image/gif,image/webp,image/avif";

export function GeneralPage({ room, settings, action, denialHint }: PageProps) {
    const t = useTranslation();
    const client = useClient();
    const id = useId();
    const [name, setName] = useState(room.ownName);
    const [topic, setTopic] = useState(room.topic);
    const file = useRef<HTMLInputElement>(null);
    const whyName = denialHint("name");
    const whyTopic = denialHint("topic");
    const whyPicture = denialHint("avatar");
    const changed = name.trim() !== room.ownName || topic.trim() !== room.topic;
    const texts = [name, topic].filter((text) => ![room.ownName, room.topic].includes(text.trim()));
    const save = async (): Promise<void> => {
        if (!(await checkContent(client, { to: [room.id], texts }))) return;
        await action.run(async () => {
            if (name.trim() !== room.ownName) await settings.setName(name.trim());
            if (topic.trim() !== room.topic) await settings.setTopic(topic.trim());
        }, t("governance.saved"));
    };
    return (
        <div className="gov-page">
            <div className="gov-picture">
                <MxcAvatar id={room.id} name={room.name} mxc={room.avatar} kind="room" size="xl" />
                <div className="stack">
                    <span className="b sm">{t("governance.picture")}</span>
                    <span className="row wrap">
                        <input
                            ref={file}
                            type="file"
                            accept={IMAGE_TYPES}
                            hidden
                            onChange={(event) => {
                                const chosen = event.target.files?.[0];
                                if (chosen) void action.run(() => settings.setAvatar(chosen), t("governance.saved"));
                                event.target.value = "";
                            }}
                        />
                        <Button
                            disabled={action.busy || !!whyPicture}
                            aria-describedby={whyPicture ? `${id}-picture` : undefined}
                            onClick={() => file.current?.click()}
                        >
                            {t("governance.choosePicture")}
                        </Button>
                        {room.avatar && (
                            <Button
                                variant="plain"
                                disabled={action.busy || !!whyPicture}
                                onClick={() => void action.run(() => settings.removeAvatar(), t("governance.saved"))}
                            >
                                {t("governance.removePicture")}
                            </Button>
                        )}
                    </span>
                    <PermissionHint id={`${id}-picture`} text={whyPicture} />
                </div>
            </div>
            <div className="field">
                <label htmlFor={`${id}-name`}>{t("governance.name")}</label>
                <input
                    id={`${id}-name`}
                    name="settings-name"
                    className="in"
                    value={name}
                    maxLength={120}
                    disabled={!!whyName}
                    onChange={(event) => setName(event.target.value)}
                />
                <PermissionHint text={whyName} />
            </div>
            <div className="field">
                <label htmlFor={`${id}-topic`}>{t("governance.topic")}</label>
                <textarea
                    id={`${id}-topic`}
                    name="settings-topic"
                    className="in"
                    rows={3}
                    value={topic}
                    maxLength={2000}
                    disabled={!!whyTopic}
                    onChange={(event) => setTopic(event.target.value)}
                />
                <PermissionHint text={whyTopic} />
            </div>
            <LoadedHint to={[room.id]} texts={texts} />
            {!(whyName && whyTopic) && (
                <div className="row">
                    <Button
                        className="end"
                        variant="primary"
                        disabled={action.busy || !changed}
                        onClick={() => void save()}
                    >
                        {t("governance.save")}
                    </Button>
                </div>
            )}
        </div>
    );
}
