/** The organisation's directory: LDAP, SCIM, the rules of their groups, and assignments of existing accounts. */
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { Assignments } from "./Assignments.tsx";
import { GroupRules } from "./GroupRules.tsx";
import { LdapSection } from "./LdapSection.tsx";
import { RoomRule } from "./RoomRule.tsx";
import { ScimSection } from "./ScimSection.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import "./directory.css";

/** Runs and requests of directories happen in the background. */
const INTERVAL_MS = 3000;
const LISTS_INTERVAL_MS = 10_000;

export function DirectoryPage() {
    const t = useTranslation();
    const overview = useServerData(adminApiOf, ["directory"], (admin) => admin.call("get", "/directory"), INTERVAL_MS);
    const groups = useServerData(
        adminApiOf,
        ["directory groups"],
        (admin) => admin.call("get", "/directory/groups"),
        LISTS_INTERVAL_MS,
    );
    const assignments = useServerData(
        adminApiOf,
        ["directory assignments"],
        (admin) => admin.call("get", "/directory/assignments"),
        INTERVAL_MS,
    );
    const reload = (): void => void Promise.all([overview.load(), groups.load(), assignments.load()]);
    const { value, failure } = overview;
    return (
        <Page title={t("adminDirectory.title")} state={t("adminDirectory.about")}>
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!value && !failure && <Skeleton />}
            {value && (
                <>
                    <LdapSection ldap={value.ldap} onChange={reload} />
                    <ScimSection scim={value.scim} onChange={reload} />
                    <GroupRules groups={groups.value?.groups ?? []} onChange={reload} />
                    <RoomRule />
                    <Assignments
                        assignments={assignments.value?.assignments ?? []}
                        defaultSource={value.ldap ? "ldap" : "scim"}
                        onChange={reload}
                    />
                </>
            )}
        </Page>
    );
}
