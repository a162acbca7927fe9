/** Personal invitations for everybody who has not signed in yet, as cards or e-mails, and codes for all others. */
import { Mail, Printer } from "lucide-react";
import { useState } from "react";
import type { InvitationMails, Person } from "../../../client/admin/admin.ts";
import {
    CARDS_MAX,
    createCards,
    importedPeople,
    mailInvitations,
    peopleToInvite,
    type InvitationCard,
} from "../../../client/admin/invitationCards.ts";
import { formatTable } from "../../../model/admin/import/table.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { localpart } from "../../../model/names.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { useStore } from "../../../design/useStore.ts";
import { LANGUAGES, type Language } from "../../../i18n/i18n.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Progress } from "../import/Progress.tsx";
import { saveFile } from "../import/saveFile.ts";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { EXPIRY_MS, ExpiryChoice, type Expiry } from "../people/ExpiryChoice.tsx";
import { InvitationCodes } from "./InvitationCodes.tsx";
import { LetPeopleIn } from "./LetPeopleIn.tsx";
import { CardPreview, PrintedCards } from "./PrintedCards.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import "./cards.css";

const LANGUAGE_NAMES: Record<Language, string> = { en: "English", de: "Deutsch", fr: "Français", it: "Italiano" };

type Scope = "imported" | "all";

const MAIL_INTERVAL_MS = 3000;

export function InvitationsPage() {
    const t = useTranslation();
    const current = useLanguage();
    const admin = useAdminApi();
    const imported = useStore(importedPeople);
    const { value: waiting, failure, load } = useServerData(adminApiOf, ["to invite"], peopleToInvite);
    const [scope, setScope] = useState<Scope>("imported");
    const [life, setLife] = useState<Expiry>("month");
    const [language, setLanguage] = useState<Language>(current);
    const [cards, setCards] = useState<readonly InvitationCard[] | null>(null);
    const [progress, setProgress] = useState<{ done: number; all: number } | null>(null);
    const action = useAsyncAction();
    const fromImport = waiting?.filter((person) => imported?.has(person.user_id)) ?? [];
    const people = scope === "imported" && fromImport.length > 0 ? fromImport : (waiting ?? []);
    const mails = useServerData(
        adminApiOf,
        ["mails"],
        (admin) => admin.call("get", "/people/invitation_mails"),
        MAIL_INTERVAL_MS,
    );
    const reachable = mails.value?.available ? people.filter((person) => person.email) : [];
    const mail = async (): Promise<void> => {
        await action.run(async () => {
            const state = await mailInvitations(admin, reachable, EXPIRY_MS[life], language, (done, all) =>
                setProgress({ done, all }),
            );
            if (state) mails.set(state);
        });
        setProgress(null);
        // Some people may have chosen a password meanwhile.
        void load();
    };
    const create = async (): Promise<void> => {
        await action.run(async () =>
            setCards(await createCards(admin, people, EXPIRY_MS[life], (done, all) => setProgress({ done, all }))),
        );
        setProgress(null);
    };
    if (cards) return <ReadyCards cards={cards} language={language} onLanguage={setLanguage} />;
    return (
        <Page
            title={t("adminCards.title")}
            state={t("adminCards.about")}
            step={
                people.length > 0 && (
                    <>
                        {reachable.length > 0 && (
                            <Button disabled={action.busy} onClick={() => void mail()}>
                                <Mail className="i" aria-hidden="true" />
                                {t("adminCards.mail", { count: reachable.length })}
                            </Button>
                        )}
                        <Button
                            variant="primary"
                            busy={action.busy}
                            disabled={action.busy}
                            onClick={() => void create()}
                        >
                            {t("adminCards.create", { count: people.length })}
                        </Button>
                    </>
                )
            }
        >
            <section className="adm-part">
                <h2>{t("adminCards.personal")}</h2>
                {!waiting && (failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />)}
                {waiting && mails.value && <MailState mails={mails.value} people={waiting} />}
                {waiting?.length === 0 && <p className="adm-about">{t("adminCards.nobody")}</p>}
                {waiting && waiting.length > 0 && (
                    <div className="settings-form stack act-form">
                        {fromImport.length > 0 && fromImport.length < waiting.length && (
                            <div className="field">
                                <span className="lab">{t("adminCards.who")}</span>
                                <Segmented
                                    label={t("adminCards.who")}
                                    value={scope}
                                    onChange={setScope}
                                    options={[
                                        {
                                            value: "imported",
                                            label: t("adminCards.imported", { count: fromImport.length }),
                                        },
                                        { value: "all", label: t("adminCards.everybody", { count: waiting.length }) },
                                    ]}
                                />
                            </div>
                        )}
                        <p>{t("adminCards.waiting", { count: people.length })}</p>
                        {waiting.length === CARDS_MAX && (
                            <p className="hint">{t("adminCards.first", { count: formatCount(CARDS_MAX, current) })}</p>
                        )}
                        <ExpiryChoice value={life} onChange={setLife} />
                        <p className="hint">{t("adminCards.replaces")}</p>
                        {progress && <Progress {...progress} />}
                        <ErrorLine error={action.error} />
                    </div>
                )}
            </section>
            <LetPeopleIn />
            <InvitationCodes />
        </Page>
    );
}

function MailState({ mails: { waiting, refused }, people }: { mails: InvitationMails; people: readonly Person[] }) {
    const t = useTranslation();
    if (waiting === 0 && refused.length === 0) return null;
    return (
        <div className="card adm-card" role="status">
            <div className="stack">
                {waiting > 0 && <p>{t("adminCards.mailsWaiting", { count: waiting })}</p>}
                {refused.length > 0 && (
                    <>
                        <p>{t("adminCards.mailsRefused")}</p>
                        <ul className="sm">
                            {refused.map(({ user_id: id, reason }) => (
                                <li key={id}>
                                    <Name
                                        of={people.find((one) => one.user_id === id)?.display_name ?? localpart(id)}
                                    />
                                    : <bdi className="muted">{reason}</bdi>
                                </li>
                            ))}
                        </ul>
                    </>
                )}
            </div>
        </div>
    );
}

function ReadyCards({
    cards,
    language,
    onLanguage,
}: {
    cards: readonly InvitationCard[];
    language: Language;
    onLanguage: (language: Language) => void;
}) {
    const t = useTranslation();
    const current = useLanguage();
    const saveList = (): void => {
        const head = [
            t("adminPeople.name"),
            t("adminPeople.mail"),
            t("adminImport.department"),
            t("adminPeople.userName"),
            t("adminPeople.link"),
        ];
        const rows = cards.map((card) => [card.name, card.email, card.department, card.username, card.link]);
        const text = formatTable([head, ...rows], current === "en" ? "," : ";");
        saveFile(`${t("adminCards.listName")}.csv`, text, "text/csv");
    };
    return (
        <Page
            title={t("adminCards.title")}
            state={t("adminCards.ready", { count: cards.length })}
            step={
                <>
                    <Button onClick={saveList}>
                        <Mail className="i" aria-hidden="true" />
                        {t("adminCards.saveList")}
                    </Button>
                    <Button variant="primary" onClick={() => window.print()}>
                        <Printer className="i" aria-hidden="true" />
                        {t("adminCards.print")}
                    </Button>
                </>
            }
        >
            <p className="adm-about">
                {t("adminCards.readyText", { until: formatDateTime(cards[0]?.expiresAtMs ?? 0, current) })}
            </p>
            <div className="row wrap">
                <Segmented
                    label={t("adminCards.language")}
                    value={language}
                    onChange={onLanguage}
                    options={LANGUAGES.map((one) => ({ value: one, label: LANGUAGE_NAMES[one] }))}
                />
            </div>
            <CardPreview cards={cards} language={language} />
            <PrintedCards cards={cards} language={language} />
        </Page>
    );
}
