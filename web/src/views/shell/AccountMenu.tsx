/** The menu of the signed-in user: status, do not disturb, appearance, settings, signing out. */
import { Bell, BellOff, BellRing, Bookmark, Lock, LogOut, Moon, Settings, Smile, Sun } from "lucide-react";
import { Suspense, useState } from "react";
import { ownStatusOf } from "../../client/people/ownStatus.ts";
import { serverNow } from "../../client/serverTime.ts";
import { appearance } from "../../design/appearance.ts";
import { Menu } from "../../design/Menu.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { language as texts } from "../../i18n/i18n.ts";
import { clockTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { lazy } from "../lazy.tsx";
import { lockScreen } from "../state/screenLockStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { StatusText } from "../people/PersonSummary.tsx";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

const StatusDialog = lazy(() => import("./StatusDialog.tsx"));

const SignOutDialog = lazy(() => texts.loadNamespace("keys").then(() => import("./SignOutDialog.tsx")));

const HOUR_MS = 3_600_000;
const ICON = { className: "i", "aria-hidden": true } as const;

export function AccountMenu() {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const me = useStore(client.me);
    const status = useStore(ownStatusOf(client));
    const { quiet } = useStore(client.notificationSettings);
    const [dialog, setDialog] = useState<"status" | "sign-out" | null>(null);
    const opened = useStore(client.storesReady);
    useStore(appearance);
    const dark = document.documentElement.dataset.theme === "dark";
    const muted = quiet.until > serverNow();
    const mute = (until: number): void => {
        const work = status?.busy
            ? ownStatusOf(client).change(null)
            : client.notificationSettings.setQuietHours({ until });
        work.catch(showError);
    };
    const trigger = (
        <button type="button" className="me" aria-label={t("shell.account")} title={t("shell.account")}>
            <MxcAvatar id={me.id} name={me.name} mxc={me.avatar} presence={muted ? "dnd" : "here"} />
        </button>
    );
    return (
        <>
            <Menu
                trigger={trigger}
                header={
                    <>
                        <Name of={me.name} className="b ell" />
                        {status && <StatusText status={status} />}
                    </>
                }
                items={[
                    {
                        label: t("shell.status"),
                        icon: <Smile {...ICON} />,
                        onSelect: () => setDialog("status"),
                    },
                    muted
                        ? {
                              label: t("shell.endQuiet", { time: clockTime(quiet.until, language) }),
                              icon: <Bell {...ICON} />,
                              onSelect: () => mute(0),
                          }
                        : {
                              label: t("shell.quietHour"),
                              icon: <BellOff {...ICON} />,
                              onSelect: () => mute(serverNow() + HOUR_MS),
                          },
                    {
                        label: t("shell.reach"),
                        icon: <BellRing {...ICON} />,
                        onSelect: () => router.go({ page: "settings", section: "notifications" }),
                    },
                    "line",
                    {
                        label: t("saved.title"),
                        icon: <Bookmark {...ICON} />,
                        onSelect: () => router.go({ page: "chats", view: "saved" }),
                    },
                    {
                        label: t(dark ? "shell.light" : "shell.dark"),
                        icon: dark ? <Sun {...ICON} /> : <Moon {...ICON} />,
                        onSelect: () => appearance.change({ theme: dark ? "light" : "dark" }),
                    },
                    {
                        label: t("shell.settings"),
                        icon: <Settings {...ICON} />,
                        onSelect: () => router.go({ page: "settings" }),
                    },
                    "line",
                    ...(client.session.shared
                        ? [{ label: t("shell.lock"), icon: <Lock {...ICON} />, onSelect: lockScreen }]
                        : []),
                    {
                        label: t("shell.signOut"),
                        icon: <LogOut {...ICON} />,
                        onSelect: () => setDialog("sign-out"),
                    },
                ]}
            />
            <Suspense fallback={null}>
                {dialog === "sign-out" && opened && <SignOutDialog onClose={() => setDialog(null)} />}
                {dialog === "status" && <StatusDialog onClose={() => setDialog(null)} />}
            </Suspense>
        </>
    );
}
