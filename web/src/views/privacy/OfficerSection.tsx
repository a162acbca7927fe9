/** For privacy officers: finding a person, and all erasures. */
import { ChevronRight } from "lucide-react";
import { useState } from "react";
import { fetchErasures, findPeople } from "../../client/privacy/privacy.ts";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { ErasureState, PersonFilePage } from "./PersonFilePage.tsx";
import { useServerData, wholeClient } from "../data/useServerData.ts";

export default function OfficerSection() {
    const [userId, setUserId] = useState<string | null>(null);
    return userId ? <PersonFilePage userId={userId} onBack={() => setUserId(null)} /> : <Overview onOpen={setUserId} />;
}

function Overview({ onOpen }: { onOpen: (userId: string) => void }) {
    const t = useTranslation();
    const ownId = useClient().session.userId;
    const [search, setSearch] = useState("");
    const found = useServerData(wholeClient, ["people for privacy", search], async (client) =>
        search.trim() ? await findPeople(client, search) : null,
    );
    const people = found.value?.filter((person) => person.user_id !== ownId);
    const erasures = useServerData(wholeClient, ["erasures"], fetchErasures);
    return (
        <>
            <section>
                <p>{t("privacy.officerIntro")}</p>
                <Field
                    label={t("privacy.find")}
                    hint={t("privacy.findHint")}
                    type="search"
                    autoComplete="off"
                    maxLength={200}
                    value={search}
                    onChange={(event) => setSearch(event.target.value)}
                />
                <ErrorLine error={found.error ?? erasures.error} />
                {people?.length === 0 && <p className="muted">{t("privacy.nobody")}</p>}
                {people && people.length > 0 && (
                    <ul className="data-list">
                        {people.map(({ user_id, display_name }) => (
                            <li key={user_id}>
                                <button type="button" className="data-head" onClick={() => onOpen(user_id)}>
                                    <Name className="b" of={display_name ?? user_id} />
                                    <ChevronRight className="i s" aria-hidden="true" />
                                    {display_name && <span className="sm muted data-line">{user_id}</span>}
                                </button>
                            </li>
                        ))}
                    </ul>
                )}
            </section>
            {erasures.value && erasures.value.length > 0 && (
                <section>
                    <h3>{t("privacy.erasures")}</h3>
                    <ul className="data-list">
                        {erasures.value.map((erasure) => (
                            <li key={erasure.user_id}>
                                <button type="button" className="data-head" onClick={() => onOpen(erasure.user_id)}>
                                    <Name className="b" of={erasure.user_id} />
                                    <ChevronRight className="i s" aria-hidden="true" />
                                    <span className="sm muted data-line">
                                        <ErasureState erasure={erasure} />
                                    </span>
                                </button>
                            </li>
                        ))}
                    </ul>
                </section>
            )}
        </>
    );
}
