/** The pages of an entry. Those of features that the organisation does not use are in a menu. */
import { ChevronDown } from "lucide-react";
import { useState } from "react";
import { featuresInUse } from "../../client/admin/features.ts";
import { Button } from "../../design/Button.tsx";
import { Menu } from "../../design/Menu.tsx";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { hasSection, routeOf, type Entry, type Tab } from "./entries.ts";
import { useServerData } from "../data/useServerData.ts";
import { adminApiOf } from "../../client/admin/admin.ts";

export function AdminTabs({ entry, section }: { entry: Entry; section: string }) {
    const t = useTranslation();
    const client = useClient();
    const features = entry.tabs.flatMap((tab) => tab.feature ?? []);
    const used = useServerData(adminApiOf, ["features in use", features], () => featuresInUse(client, features)).value;
    // A page that was opened keeps its tab: its feature may have been turned on there.
    const [opened, setOpened] = useState([section]);
    if (!opened.includes(section)) setOpened([...opened, section]);
    const isShown = (tab: Tab) => !tab.feature || used?.includes(tab.feature) || opened.includes(tab.section);
    const unused = used ? entry.tabs.filter((tab) => !isShown(tab)) : [];
    return (
        <nav className="adm-tabs" aria-label={t(entry.label)} aria-busy={!used}>
            {entry.tabs.filter(isShown).map((tab) => (
                <Link key={tab.section} to={routeOf(tab)} aria-current={hasSection(tab, section) ? "page" : undefined}>
                    {t(tab.label)}
                </Link>
            ))}
            {unused.length > 0 && (
                <Menu
                    align="start"
                    header={<span className="sm muted">{t("admin.notInUse")}</span>}
                    items={unused.map((tab) => ({ label: t(tab.label), onSelect: () => router.go(routeOf(tab)) }))}
                    trigger={
                        <Button variant="plain">
                            {t("admin.otherPages")}
                            <ChevronDown className="i s" aria-hidden="true" />
                        </Button>
                    }
                />
            )}
        </nav>
    );
}
