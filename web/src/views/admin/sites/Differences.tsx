/** Rooms that were not the same here and at another site, and their repair. */
import { useState } from "react";
import { repairRoom, type SiteStatus } from "../../../client/admin/sites.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { useClient } from "../../ClientContext.ts";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Table, type Column } from "../parts/Table.tsx";

type Row = SiteStatus["differences"][number] & { site: SiteStatus };

export function Differences({ sites, onRepair }: { sites: readonly SiteStatus[]; onRepair: (roomId: string) => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const { rooms } = useClient();
    const rows = sites
        .flatMap((site) => site.differences.map((difference) => ({ ...difference, site })))
        .sort((a, b) => b.found_at - a.found_at);
    const columns: Column<Row>[] = [
        {
            head: t("adminSites.room"),
            cell: (row) => (
                <Link to={{ page: "admin", section: "rooms", item: row.room_id }} className="target">
                    <Name of={rooms.find(row.room_id)?.name ?? row.room_id} />
                </Link>
            ),
        },
        { head: t("adminSites.site"), named: true, cell: (row) => row.site.name },
        { head: t("adminSites.found"), named: true, cell: (row) => formatDateTime(row.found_at, language) },
        {
            head: t("adminSites.missing"),
            named: true,
            figure: true,
            cell: (row) => formatCount(row.missing_events, language),
        },
    ];
    return (
        <section className="stack site-differences">
            <h2>{t("adminSites.differences")}</h2>
            <p className="sm muted">{t(rows.length > 0 ? "adminSites.differencesText" : "adminSites.noDifferences")}</p>
            {rows.length > 0 && (
                <Table
                    label={t("adminSites.differences")}
                    rows={rows}
                    columns={columns}
                    keyOf={(row) => `${row.site.server} ${row.room_id} ${row.found_at}`}
                    actionHead={t("adminSites.repair")}
                    action={(row) =>
                        row.is_repaired ? (
                            <span className="tag ok">{t("adminSites.repaired")}</span>
                        ) : (
                            <Button size="small" onClick={() => onRepair(row.room_id)}>
                                {t("adminSites.repair")}
                            </Button>
                        )
                    }
                />
            )}
        </section>
    );
}

export function RepairDialog({ roomId, ...handlers }: { roomId: string; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const [typed, setTyped] = useState(roomId);
    const repair = async (): Promise<void> => {
        const { changed: count } = await repairRoom(client, typed.trim());
        toasts.show({ title: count > 0 ? t("adminSites.changed", { count }) : t("adminSites.unchanged") });
    };
    return (
        <ActionDialog
            title={t("adminSites.repairRoom")}
            effect={t("adminSites.repairEffect")}
            confirmLabel={t("adminSites.repair")}
            doneMessage=""
            asksReason={false}
            disabled={!/^!\S+$/.test(typed.trim())}
            run={repair}
            {...handlers}
        >
            <Field
                label={t("adminSites.roomId")}
                hint={t("adminSites.roomIdHint")}
                name="room"
                value={typed}
                maxLength={255}
                spellCheck={false}
                onChange={(event) => setTyped(event.target.value)}
            />
        </ActionDialog>
    );
}
