/** Invitation codes, with which people create their own accounts. The API calls them registration tokens. */
import { Ban, Plus } from "lucide-react";
import { useState } from "react";
import { serverNow } from "../../../client/serverTime.ts";
import type { RegistrationToken } from "../../../client/admin/admin.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { tokenState, type TokenState } from "../../../model/admin/tokens.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { List } from "../parts/List.tsx";
import { Table } from "../parts/Table.tsx";
import { useAdminApi, usePagedList } from "../parts/useAdminApi.ts";
import { TokenDialog } from "./TokenDialog.tsx";

const STATES: Record<TokenState, { words: TranslationKey; tone: string }> = {
    good: { words: "adminTokens.good", tone: "ok" },
    "used-up": { words: "adminTokens.usedUp", tone: "offline" },
    ended: { words: "adminTokens.ended", tone: "offline" },
    off: { words: "adminTokens.off", tone: "offline" },
};

export function InvitationCodes() {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const { of, list } = usePagedList<RegistrationToken>("", (admin, from) =>
        admin.call("get", "/registration_tokens", { query: { from } }),
    );
    const [making, setMaking] = useState(false);
    const [changing, setChanging] = useState<RegistrationToken | null>(null);
    const [ending, setEnding] = useState<RegistrationToken | null>(null);
    const now = serverNow();
    const columns = [
        {
            head: t("adminTokens.token"),
            cell: (one: RegistrationToken) => <span className="mono b token">{one.token}</span>,
        },
        {
            head: t("adminTokens.state"),
            cell: (one: RegistrationToken) => {
                const { words, tone } = STATES[tokenState(one, now)];
                return <span className={`tag ${tone}`}>{t(words)}</span>;
            },
        },
        {
            head: t("adminTokens.used"),
            named: true,
            cell: (one: RegistrationToken) =>
                one.uses_allowed === null
                    ? formatCount(one.used, language)
                    : t("adminTokens.usedOf", {
                          used: formatCount(one.used, language),
                          all: formatCount(one.uses_allowed, language),
                      }),
        },
        {
            head: t("adminTokens.until"),
            named: true,
            cell: (one: RegistrationToken) =>
                one.expires_at_ms === null ? t("adminTokens.noEnd") : formatDateTime(one.expires_at_ms, language),
        },
    ];
    return (
        <section className="adm-part">
            <div className="row wrap">
                <h2 className="grow">{t("admin.tokens")}</h2>
                <Button onClick={() => setMaking(true)}>
                    <Plus className="i" aria-hidden="true" />
                    {t("adminTokens.newCode")}
                </Button>
            </div>
            <p className="adm-about">{t("adminTokens.about")}</p>
            <List list={list} of={of} empty={<p className="muted">{t("adminTokens.none")}</p>}>
                <Table
                    label={t("admin.tokens")}
                    rows={list.rows}
                    columns={columns}
                    keyOf={(one) => one.token}
                    onOpen={setChanging}
                    actionHead={t("adminTokens.end")}
                    action={(one) => (
                        <IconButton
                            label={t("adminTokens.endThis", { token: one.token })}
                            onClick={() => setEnding(one)}
                        >
                            <Ban className="i" aria-hidden="true" />
                        </IconButton>
                    )}
                />
            </List>
            {(making || changing) && (
                <TokenDialog
                    token={changing}
                    onClose={() => {
                        setMaking(false);
                        setChanging(null);
                    }}
                    onDone={() => void of.load()}
                />
            )}
            {ending && (
                <ActionDialog
                    title={t("adminTokens.endTitle")}
                    effect={t("adminTokens.endText", { token: ending.token })}
                    confirmLabel={t("adminTokens.end")}
                    doneMessage={t("adminTokens.endDone")}
                    run={(reason) =>
                        admin.call("delete", "/registration_tokens/{token}", {
                            path: { token: ending.token },
                            body: { reason },
                        })
                    }
                    onDone={() => void of.load()}
                    onClose={() => setEnding(null)}
                />
            )}
        </section>
    );
}
