/** Creates or changes a registration token. */
import { useId, useState, type FormEvent } from "react";
import { serverNow } from "../../../client/serverTime.ts";
import type { RegistrationToken } from "../../../client/admin/admin.ts";
import { formatDateTime } from "../../../model/admin/format.ts";
import { parseLimit } from "../../../model/admin/tokens.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { DAY_MS } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { CopyField } from "../parts/CopyField.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";

type Expiry = "keep" | "day" | "week" | "month" | "never";
const EXPIRY_MS: Record<Exclude<Expiry, "keep" | "never">, number> = {
    day: DAY_MS,
    week: 7 * DAY_MS,
    month: 30 * DAY_MS,
};

export function TokenDialog({
    token,
    onClose,
    onDone,
}: {
    token: RegistrationToken | null;
    onClose: () => void;
    onDone: () => void;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const form = useId();
    const [uses, setUses] = useState(token ? String(token.uses_allowed ?? "") : "1");
    const [end, setEnd] = useState<Expiry>(token ? "keep" : "week");
    const [made, setMade] = useState<RegistrationToken | null>(null);
    const [usesError, setUsesError] = useState<string | null>(null);
    const action = useAsyncAction({ toast: true });

    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        const bound = parseLimit(uses);
        setUsesError(bound === undefined ? t("adminTokens.usesWrong") : null);
        if (bound === undefined) return;
        const until = end === "never" ? null : end === "keep" ? undefined : serverNow() + EXPIRY_MS[end];
        const done = token
            ? await action.run(
                  () =>
                      admin.call("patch", "/registration_tokens/{token}", {
                          path: { token: token.token },
                          body: { uses_allowed: bound, ...(until === undefined ? {} : { expires_at_ms: until }) },
                      }),
                  t("adminTokens.changed"),
              )
            : await action.run(async () =>
                  setMade(
                      await admin.call("post", "/registration_tokens", {
                          body: { uses_allowed: bound, expires_at_ms: until ?? null },
                      }),
                  ),
              );
        if (!done) return;
        if (token) onClose();
        onDone();
    };
    if (made) {
        return (
            <Dialog
                title={t("adminTokens.madeTitle")}
                closeLabel={t("shell.close")}
                onClose={onClose}
                footer={
                    <Button variant="primary" onClick={onClose}>
                        {t("adminPeople.finished")}
                    </Button>
                }
            >
                <p>{t("adminTokens.madeText")}</p>
                <CopyField text={made.token} label={t("adminTokens.token")} />
            </Dialog>
        );
    }
    const ends: { value: Expiry; label: string }[] = [
        ...(token
            ? [
                  {
                      value: "keep" as Expiry,
                      label:
                          token.expires_at_ms === null
                              ? t("adminTokens.noEnd")
                              : formatDateTime(token.expires_at_ms, language),
                  },
              ]
            : []),
        { value: "day", label: t("admin.days", { count: 1 }) },
        { value: "week", label: t("admin.days", { count: 7 }) },
        { value: "month", label: t("admin.days", { count: 30 }) },
        ...(token?.expires_at_ms === null ? [] : [{ value: "never" as Expiry, label: t("adminTokens.noEnd") }]),
    ];
    return (
        <Dialog
            title={t(token ? "adminTokens.changeTitle" : "adminTokens.makeTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" type="submit" form={form} busy={action.busy} disabled={action.busy}>
                        {t(token ? "admin.save" : "adminTokens.make")}
                    </Button>
                </>
            }
        >
            <form id={form} className="stack act-form" onSubmit={(event) => void submit(event)} noValidate>
                {token && <CopyField text={token.token} label={t("adminTokens.token")} />}
                <Field
                    label={t("adminTokens.uses")}
                    hint={t("adminTokens.usesHint")}
                    error={usesError}
                    name="uses"
                    inputMode="numeric"
                    autoComplete="off"
                    maxLength={9}
                    value={uses}
                    onChange={(event) => setUses(event.target.value)}
                />
                <div className="field">
                    <span className="lab">{t("adminTokens.goodFor")}</span>
                    <Segmented label={t("adminTokens.goodFor")} value={end} onChange={setEnd} options={ends} />
                </div>
                <ErrorLine error={action.error} />
            </form>
        </Dialog>
    );
}
