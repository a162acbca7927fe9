/** The groups of directories, and what follows from belonging to them. */
import { useState } from "react";
import { type DirectoryGroup, SOURCE_NAMES } from "../../../client/directory/directory.ts";
import { Button } from "../../../design/Button.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { formatCount } from "../../../model/admin/format.ts";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { SearchBox } from "../parts/PageLayout.tsx";
import { Table } from "../parts/Table.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { matcherOf } from "../../../model/folding.ts";

const ROWS_MAX = 50;

export function GroupRules({ groups, onChange }: { groups: DirectoryGroup[]; onChange: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const [search, setSearch] = useState("");
    const [draft, setDraft] = useState<DirectoryGroup | null>(null);
    if (groups.length === 0) return null;
    const matches = matcherOf(search);
    const found = groups.filter(({ name }) => matches(name));
    const link = (one: DirectoryGroup) => (
        <Link to={{ page: "admin", section: "groups", item: one.group_id }} className="b">
            {one.name}
        </Link>
    );
    const tags = (one: DirectoryGroup) => (
        <span className="row tags">
            <span className="tag">{SOURCE_NAMES[one.source]}</span>
            {one.only_adds && <span className="tag">{t("adminDirectory.onlyAdds")}</span>}
            {one.grants_admin && <span className="tag urgent">{t("adminDirectory.grantsAdmin")}</span>}
        </span>
    );
    return (
        <section className="dir-section" aria-label={t("admin.groups")}>
            <div className="row">
                <h2 className="grow">{t("admin.groups")}</h2>
                {groups.length > ROWS_MAX && (
                    <SearchBox label={t("adminDirectory.search")} value={search} onChange={setSearch} />
                )}
            </div>
            <p className="sm muted adm-about">{t("adminDirectory.groupsAbout")}</p>
            <Table
                label={t("admin.groups")}
                rows={found.slice(0, ROWS_MAX)}
                keyOf={(one) => one.group_id}
                columns={[
                    { head: t("adminGroups.group"), cell: link },
                    {
                        head: t("adminDirectory.members"),
                        figure: true,
                        named: true,
                        cell: (one) => formatCount(one.members, language),
                    },
                    { head: t("adminDirectory.rules"), cell: tags },
                ]}
                actionHead={t("adminDirectory.editRules")}
                action={(one) => (
                    <Button size="small" onClick={() => setDraft(one)}>
                        {t("adminDirectory.editRules")}
                    </Button>
                )}
            />
            {found.length > ROWS_MAX && <p className="sm dim">{t("admin.shownMore", { count: ROWS_MAX })}</p>}
            {draft && (
                <ActionDialog
                    title={draft.name}
                    effect={t("adminDirectory.rulesText")}
                    confirmLabel={t("admin.save")}
                    doneMessage={t("adminDirectory.rulesSaved")}
                    refusedMessage={t("adminDirectory.tooManyAdmins")}
                    run={(reason) =>
                        admin.call("put", "/directory/groups/{group_id}", {
                            path: { group_id: draft.group_id },
                            body: { only_adds: draft.only_adds, grants_admin: draft.grants_admin, reason },
                        })
                    }
                    onDone={onChange}
                    onClose={() => setDraft(null)}
                >
                    <Switch
                        label={t("adminDirectory.onlyAdds")}
                        hint={t("adminDirectory.onlyAddsHint")}
                        checked={draft.only_adds}
                        onChange={(checked) => setDraft({ ...draft, only_adds: checked })}
                    />
                    <Switch
                        label={t("adminDirectory.grantsAdmin")}
                        hint={t("adminDirectory.grantsAdminHint")}
                        checked={draft.grants_admin}
                        onChange={(checked) => setDraft({ ...draft, grants_admin: checked })}
                    />
                </ActionDialog>
            )}
        </section>
    );
}
