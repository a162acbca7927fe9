/** "How I am reached": what reaches this user comes first, and what is rarely changed is folded. */
import { useEffect, useRef, useState, type ReactNode } from "react";
import { useStore } from "../../../design/useStore.ts";
import { isQuiet } from "../../../model/notifications.ts";
import { useClient } from "../../ClientContext.ts";
import { PersonName } from "../../parts/controls.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { AddPhone } from "./AddPhone.tsx";
import { Deputy, MobileNumber, useAddresses } from "./Contact.tsx";
import { Keywords, QuietHoursSettings, Sounds, TopicSettings } from "./NotificationSettings.tsx";
import { PairComputer } from "./PairComputer.tsx";
import { ReachList } from "./ReachList.tsx";
import { RingingSteps } from "./RingingSteps.tsx";
import { ThisBrowser } from "./ThisBrowser.tsx";

/** `item` is "phone", which leads to adding one, or the request of a computer. */
export default function ReachSection({ item }: { item?: string }) {
    return item && item !== "phone" ? <PairComputer request={item} /> : <Reach addsPhone={item === "phone"} />;
}

function Reach({ addsPhone }: { addsPhone: boolean }) {
    const t = useTranslation();
    const contact = useAddresses().value?.contact;
    const { quiet } = useStore(useClient().notificationSettings);

    return (
        <>
            <ReachList />
            {contact && <MobileNumber key={contact.mobile} stored={contact.mobile ?? ""} />}
            <ThisBrowser />
            <div>
                <Fold title={t("shell.addPhone")} isWanted={addsPhone}>
                    <AddPhone />
                </Fold>
                <Fold title={t("notifications.makeRing")}>
                    <RingingSteps />
                </Fold>
                <Fold title={t("notifications.addComputer")}>
                    <p>{t("ringing.computersHint")}</p>
                </Fold>
                {contact && (
                    <Fold title={t("alerts.deputy")} state={contact.deputy && <PersonName id={contact.deputy} />}>
                        <Deputy current={contact.deputy} />
                    </Fold>
                )}
                <Fold
                    title={t("notifications.quiet")}
                    state={isQuiet(quiet, new Date()) && <span className="tag urgent">{t("notifications.isOn")}</span>}
                >
                    <QuietHoursSettings />
                </Fold>
                <Fold title={t("notifications.topics")}>
                    <TopicSettings />
                    <Keywords />
                </Fold>
                <Fold title={t("notifications.device")}>
                    <Sounds />
                </Fold>
            </div>
        </>
    );
}

interface FoldProps {
    title: string;
    /** What is set, next to the title. */
    state?: ReactNode;
    /** The address leads here. */
    isWanted?: boolean;
    children: ReactNode;
}

/** The content only exists while it is open: it may show a secret, or wait for a phone. */
function Fold({ title, state, isWanted = false, children }: FoldProps) {
    const [isOpen, setOpen] = useState(isWanted);
    const element = useRef<HTMLDetailsElement>(null);
    useEffect(() => {
        if (!isWanted) return;
        setOpen(true);
        element.current?.scrollIntoView();
    }, [isWanted]);

    return (
        <details ref={element} className="fold" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
            <summary>
                <b>{title}</b>
                {state && <span className="muted">{state}</span>}
            </summary>
            {isOpen && <div>{children}</div>}
        </details>
    );
}
