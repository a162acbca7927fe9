/** All accounts, with search and filters. The selected one is in a side panel. */
import { Ellipsis, FileSpreadsheet, UserPlus } from "lucide-react";
import { useState } from "react";
import { adminApiOf, type Person, type QueryParameters } from "../../../client/admin/admin.ts";
import { formatDate } from "../../../model/admin/format.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Menu } from "../../../design/Menu.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { PHONE, useMedia } from "../../../design/useMedia.ts";
import { useServerData } from "../../data/useServerData.ts";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { FormerHolders } from "../leaving/FormerHolders.tsx";
import { Page, SearchBox } from "../parts/PageLayout.tsx";
import { List } from "../parts/List.tsx";
import { Table } from "../parts/Table.tsx";
import { useDebounced, usePagedList } from "../parts/useAdminApi.ts";
import { PersonCell } from "../parts/PersonCell.tsx";
import { InviteDialog } from "./InviteDialog.tsx";
import { AccountLabels } from "./AccountLabels.tsx";
import { PersonPanel } from "./PersonPanel.tsx";
import { RemovePeopleDialog } from "./RemovePeopleDialog.tsx";

type Kind = NonNullable<QueryParameters<"/people">["kind"]>;

export function PeoplePage({ item, hidden }: { item?: string; hidden: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const [search, setSearch] = useState("");
    const [kind, setKind] = useState<Kind>("any");
    const [inviting, setInviting] = useState(false);
    const [removing, setRemoving] = useState(false);
    const wanted = useDebounced(search.trim());
    const { of, list } = usePagedList<Person>(`${kind} ${wanted}`, (admin, from) =>
        admin.call("get", "/people", { query: { search: wanted, kind, from } }),
    );
    const holdings = useServerData(adminApiOf, ["holdings"], (admin) => admin.call("get", "/holdings"));
    const phone = useMedia(PHONE);
    const openImport = (): void => router.go({ page: "admin", section: "import" });
    const open = (person: Person): void =>
        router.go({ page: "admin", section: "people", item: person.user_id === item ? undefined : person.user_id });
    const columns = [
        {
            head: t("adminPeople.name"),
            cell: (one: Person) => <PersonCell id={one.user_id} name={one.display_name} mxc={one.avatar_url} />,
        },
        { head: t("adminPeople.state"), cell: (one: Person) => <AccountLabels person={one} /> },
        {
            head: t("adminPeople.since"),
            named: true,
            cell: (one: Person) => <span className="nowrap">{formatDate(one.created_at_ms, language)}</span>,
        },
    ];
    return (
        <>
            {!hidden && (
                <Page
                    title={t("admin.people")}
                    state={t("adminPeople.about")}
                    step={
                        <>
                            <Menu
                                items={[
                                    ...(phone
                                        ? [{ label: t("adminImport.title"), onSelect: openImport }, "line" as const]
                                        : []),
                                    {
                                        label: t("adminPeople.removeSeveral"),
                                        danger: true,
                                        onSelect: () => setRemoving(true),
                                    },
                                ]}
                                trigger={
                                    <IconButton label={t("adminPeople.moreActs")}>
                                        <Ellipsis className="i" aria-hidden="true" />
                                    </IconButton>
                                }
                            />
                            {!phone && (
                                <Button onClick={openImport}>
                                    <FileSpreadsheet className="i" aria-hidden="true" />
                                    {t("adminPeople.import")}
                                </Button>
                            )}
                            <Button variant="primary" onClick={() => setInviting(true)}>
                                <UserPlus className="i" aria-hidden="true" />
                                {t("adminPeople.invite")}
                            </Button>
                        </>
                    }
                >
                    {holdings.value && <FormerHolders holders={holdings.value.holders} />}
                    <div className="row wrap adm-filters">
                        <SearchBox label={t("adminPeople.search")} value={search} onChange={setSearch} />
                        <Segmented
                            label={t("adminPeople.which")}
                            value={kind}
                            onChange={setKind}
                            options={[
                                { value: "any", label: t("admin.all") },
                                { value: "administrators", label: t("adminPeople.administrators") },
                                { value: "kept_out", label: t("adminPeople.keptOut") },
                                { value: "deactivated", label: t("adminPeople.closedOnes") },
                                { value: "guests", label: t("adminPeople.guests") },
                                { value: "without_password", label: t("adminPeople.notSignedIn") },
                            ]}
                        />
                    </div>
                    <List
                        list={list}
                        of={of}
                        empty={<EmptyState title={t("adminPeople.nobody")}>{t("adminPeople.nobodyText")}</EmptyState>}
                    >
                        <Table
                            label={t("admin.people")}
                            rows={list.rows}
                            columns={columns}
                            keyOf={(one) => one.user_id}
                            open={item}
                            onOpen={open}
                        />
                    </List>
                </Page>
            )}
            {item && (
                <PersonPanel
                    key={item}
                    userId={item}
                    onChange={(person) => {
                        of.replace(person, (one) => one.user_id === person.user_id);
                        void holdings.load();
                    }}
                    onReload={() => void of.load()}
                />
            )}
            {removing && (
                <RemovePeopleDialog
                    onClose={() => setRemoving(false)}
                    onRemoved={() => void Promise.all([of.load(), holdings.load()])}
                />
            )}
            {inviting && <InviteDialog onClose={() => setInviting(false)} onInvited={() => void of.load()} />}
        </>
    );
}
