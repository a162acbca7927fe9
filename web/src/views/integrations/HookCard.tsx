/** A webhook or a slash command, with its state and what can be done with it. */
import { useState } from "react";
import type { Hook } from "../../client/integrations/api.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { dateAndTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { useColleague } from "../people/usePeople.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { Option, RequestButton, secretsOf } from "./dialogs.tsx";
import { HookDialog } from "./HookDialog.tsx";

const OVERLAP_HOURS = 24;

const KINDS = { incoming: "hooks.incoming", outgoing: "hooks.outgoing", command: "hooks.command" } as const;
const OBSTACLES = { removed: "hooks.removed", encrypted: "hooks.encrypted", owner_left: "hooks.ownerLeft" } as const;

interface Props {
    hook: Hook;
    canChange: boolean;
    canDelete: boolean;
    encrypted?: boolean;
    showsRoom?: boolean;
}

export function HookCard({ hook, canChange, canDelete, encrypted, showsRoom }: Props) {
    const t = useTranslation();
    const [editing, setEditing] = useState(false);
    const [overlap, setOverlap] = useState(true);
    const { kind, name } = hook.settings;
    const title = kind === "command" ? `/${name}` : name;
    const isFailing = !!(hook.obstacle || hook.error);
    return (
        <li className="hook">
            <div className="row wrap">
                <Name of={title} className="b" />
                {showsRoom && <Name of={hook.room_name || hook.room_id} className="sm" />}
                <span className={`tag end ${isFailing ? "critical" : hook.used_at ? "ok" : "offline"}`}>
                    {t(isFailing ? "hooks.failing" : hook.used_at ? "hooks.working" : "hooks.unused")}
                </span>
            </div>
            <Details hook={hook} />
            {canDelete && (
                <div className="row wrap">
                    {canChange && (
                        <>
                            <Button size="small" onClick={() => setEditing(true)}>
                                {t("timeline.edit")}
                            </Button>
                            <RequestButton
                                title={title}
                                label={t(kind === "incoming" ? "hooks.replaceUrl" : "hooks.replaceSecret")}
                                submit={async (api) =>
                                    secretsOf(await api.replaceSecrets(hook.id, overlap ? OVERLAP_HOURS : 0))
                                }
                            >
                                {kind === "command" ? (
                                    <p>{t("hooks.noOverlap")}</p>
                                ) : (
                                    <Option label={t("hooks.overlap")} checked={overlap} onChange={setOverlap} />
                                )}
                            </RequestButton>
                        </>
                    )}
                    <RequestButton
                        title={title}
                        label={t("timeline.delete")}
                        critical
                        submit={(api) => api.delete(hook.id)}
                    >
                        <p>{t("hooks.deleteEffect")}</p>
                    </RequestButton>
                </div>
            )}
            {editing && <HookDialog kind={kind} hook={hook} encrypted={encrypted} onClose={() => setEditing(false)} />}
        </li>
    );
}

function Details({ hook }: { hook: Hook }) {
    const t = useTranslation();
    const language = useLanguage();
    const me = useStore(useClient().me);
    const owner = useColleague(hook.owner)?.name ?? (hook.owner === me.id ? me.name : hook.owner);
    const facts = [
        t(KINDS[hook.settings.kind], { origin: hook.origin }),
        t("hooks.owner", { name: `\u2068${owner}\u2069` }),
        hook.used_at && t("hooks.usedAt", { time: dateAndTime(hook.used_at, language) }),
        hook.previous_secret_ends_at &&
            t("hooks.overlapUntil", { time: dateAndTime(hook.previous_secret_ends_at, language) }),
    ];
    return (
        <>
            <p className="sm muted">{facts.filter(Boolean).join(" · ")}</p>
            {hook.obstacle && <p className="sm ct critical">{t(OBSTACLES[hook.obstacle])}</p>}
            {hook.error && !hook.obstacle && (
                <p className="sm ct critical" lang="en">
                    {hook.error}
                </p>
            )}
        </>
    );
}
