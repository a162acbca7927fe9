/** The settings of this device and account. */
import {
    Archive,
    BellRing,
    Bookmark,
    ChevronLeft,
    CircleHelp,
    FileUser,
    FolderSearch,
    KeyRound,
    Palette,
    User,
    UserCog,
} from "lucide-react";
import { Suspense, type ReactNode } from "react";
import { complianceRoles } from "../../client/compliance/status.ts";
import { useStore } from "../../design/useStore.ts";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { language, type TranslationKey } from "../../i18n/i18n.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { Link } from "../Link.tsx";
import { RecoverySection } from "../recovery/RecoverySection.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AccountSection } from "./AccountSection.tsx";
import { AppearanceSection } from "./AppearanceSection.tsx";
import { DevicesSection } from "./DevicesSection.tsx";
import { KeysSection } from "./KeysSection.tsx";
import { OwnStatus } from "./OwnStatus.tsx";
import { ProfileSection } from "./ProfileSection.tsx";
import "./settings.css";

const ReachSection = lazy(() =>
    Promise.all([language.loadNamespace("alerts"), language.loadNamespace("onCall")]).then(
        () => import("./reach/ReachSection.tsx"),
    ),
);
const MyDataSection = lazy(() => language.loadNamespace("privacy").then(() => import("../privacy/MyDataSection.tsx")));
const OfficerSection = lazy(() =>
    language.loadNamespace("privacy").then(() => import("../privacy/OfficerSection.tsx")),
);

const ICON = { className: "i", "aria-hidden": true } as const;
const SECTIONS: { id: string; name: TranslationKey; icon: ReactNode; body: (item?: string) => ReactNode }[] = [
    { id: "profile", name: "settings.profile", icon: <User {...ICON} />, body: () => <ProfileSection /> },
    { id: "appearance", name: "settings.appearance", icon: <Palette {...ICON} />, body: () => <AppearanceSection /> },
    {
        id: "notifications",
        name: "shell.reach",
        icon: <BellRing {...ICON} />,
        body: (item) => <ReachSection item={item} />,
    },
    {
        id: "security",
        name: "settings.security",
        icon: <KeyRound {...ICON} />,
        body: () => (
            <>
                <KeysSection />
                <RecoverySection />
                <DevicesSection />
            </>
        ),
    },
    { id: "account", name: "settings.account", icon: <UserCog {...ICON} />, body: () => <AccountSection /> },
    { id: "my-data", name: "settings.myData", icon: <FileUser {...ICON} />, body: () => <MyDataSection /> },
    { id: "privacy", name: "settings.personFiles", icon: <FolderSearch {...ICON} />, body: () => <OfficerSection /> },
];

export default function Settings({ section, item }: { section?: string; item?: string }) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const roles = useStore(complianceRoles);
    const managesRecords = roles?.records_manager || roles?.auditor || roles?.reviewer;
    const sections = SECTIONS.filter(({ id }) => id !== "privacy" || roles?.privacy_officer);
    const known = sections.find((one) => one.id === (section === "devices" ? "security" : section));
    // On phones the list of sections is a separate page.
    const shown = known ?? (phone ? undefined : SECTIONS[0]);
    return (
        <div className={`settings-place${shown ? " open" : ""}`}>
            <nav aria-label={t("settings.title")}>
                <h1>{t("settings.title")}</h1>
                {phone && <OwnStatus />}
                <div className="nav">
                    {sections.map(({ id, name, icon }) => (
                        <Link
                            key={id}
                            to={{ page: "settings", section: id }}
                            aria-current={id === shown?.id ? "page" : undefined}
                        >
                            {icon}
                            {t(name)}
                        </Link>
                    ))}
                    {phone && (
                        // On larger screens, both links are in the navigation.
                        <Link to={{ page: "chats", view: "saved" }}>
                            <Bookmark {...ICON} />
                            {t("saved.title")}
                        </Link>
                    )}
                    {phone && managesRecords && (
                        <Link to={{ page: "records" }}>
                            <Archive {...ICON} />
                            {t("shell.records")}
                        </Link>
                    )}
                    {phone && (
                        <Link to={{ page: "help" }}>
                            <CircleHelp {...ICON} />
                            {t("shell.help")}
                        </Link>
                    )}
                </div>
            </nav>
            {shown && (
                <div className="page settings">
                    <div className="row">
                        {phone && (
                            <Link to={{ page: "settings" }} className="ib" aria-label={t("shell.back")}>
                                <ChevronLeft {...ICON} />
                            </Link>
                        )}
                        <h2 className="title">{t(shown.name)}</h2>
                    </div>
                    <ErrorBoundary key={shown.id} of="part">
                        <Suspense fallback={null}>{shown.body(item)}</Suspense>
                    </ErrorBoundary>
                </div>
            )}
        </div>
    );
}
