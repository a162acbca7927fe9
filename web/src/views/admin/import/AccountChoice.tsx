/** Asks which of the accounts with a name belongs to a line of the list. */
import { useEffect, useState } from "react";
import { NEW_ACCOUNT, type ImportLine } from "../../../client/admin/peopleImport.ts";
import { localpart } from "../../../model/names.ts";
import { useTranslation } from "../../useTranslation.ts";
import { useAdminApi } from "../parts/useAdminApi.ts";

interface Props {
    line: ImportLine;
    answer: string | undefined;
    disabled: boolean;
    onAnswer: (answer: string) => void;
}

export function AccountChoice({ line, answer, disabled, onAnswer }: Props) {
    const t = useTranslation();
    return (
        <select
            className="in adm-select"
            aria-label={t("adminImport.accountOf", { line: line.line })}
            value={answer ?? ""}
            disabled={disabled}
            onChange={(event) => onAnswer(event.target.value)}
        >
            <option value="" disabled>
                {t("adminImport.chooseAccount")}
            </option>
            {line.choices?.map((userId) => (
                <AccountOption key={userId} userId={userId} />
            ))}
            <option value={NEW_ACCOUNT}>{t("adminImport.newAccount")}</option>
        </select>
    );
}

function AccountOption({ userId }: { userId: string }) {
    const admin = useAdminApi();
    const [details, setDetails] = useState<readonly (string | null)[]>([]);
    useEffect(() => {
        admin.call("get", "/people/{user_id}", { path: { user_id: userId } }).then(
            ({ person }) => setDetails([person.department, person.email]),
            // The username alone identifies the account.
            () => setDetails([]),
        );
    }, [admin, userId]);
    return <option value={userId}>{[localpart(userId), ...details].filter(Boolean).join(" · ")}</option>;
}
