/** Reactions, and what has no button of its own in a call. */
import {
    AudioLines,
    BellRing,
    Ellipsis,
    Focus,
    PictureInPicture2,
    RadioTower,
    Settings2,
    UserPlus,
} from "lucide-react";
import { Suspense, use, useState } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { deviceChoice, saveDeviceChoice } from "../../client/calls/deviceChoice.ts";
import { CALL_REACTIONS } from "../../model/calls.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Menu, type MenuItem } from "../../design/Menu.tsx";
import { useStore } from "../../design/useStore.ts";
import { ClientContext } from "../ClientContext.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { callsOf, ringEverybody } from "./callsOf.ts";
import { DeviceSettings } from "./DeviceSettings.tsx";
import { canFloat, openFloatingWindow } from "./floatingWindow.ts";

const AddPerson = lazy(() => import("./AddPerson.tsx"));

const REACTIONS = [
    ["thumbsup", "calls.reactAgree"],
    ["thumbsdown", "calls.reactDisagree"],
    ["clapping", "calls.reactApplaud"],
    ["party", "calls.reactCelebrate"],
] as const;

/** `overflow`: the buttons for which the screen is too narrow. */
export function CallMenu({ call, overflow, mayFloat }: { call: ActiveCall; overflow: MenuItem[]; mayFloat: boolean }) {
    const t = useTranslation();
    const { enabled, configurable } = useStore(call.talk);
    const [settingsOpen, setSettingsOpen] = useState(false);
    const devices = useDeviceItems(() => setSettingsOpen(true));
    const [isAdding, setAdding] = useState(false);
    const others = useOthersItems(call, () => setAdding(true));
    const reactions = REACTIONS.map(([name, label]) => ({
        label: t(label),
        icon: <span aria-hidden="true">{CALL_REACTIONS[name]}</span>,
        disabled: !call.gestures.mayReact,
        onSelect: () => void call.gestures.react(name).catch(showError),
    }));
    const float = {
        label: t("calls.float"),
        icon: <PictureInPicture2 className="i" aria-hidden="true" />,
        onSelect: () => void openFloatingWindow().catch(showError),
    };
    const talk = {
        label: t("calls.talkSetting"),
        icon: <RadioTower className="i" aria-hidden="true" />,
        checked: enabled,
        disabled: !configurable,
        onSelect: () => void call.talk.setEnabled(!enabled).catch(showError),
    };
    const trigger = (
        <button type="button" className="call-control">
            <Ellipsis className="i l" aria-hidden="true" />
            {t("calls.more")}
        </button>
    );
    return (
        <>
            <Menu
                theme="dark"
                trigger={trigger}
                items={[
                    ...reactions,
                    "line",
                    ...others,
                    ...overflow,
                    ...(canFloat && mayFloat ? [float] : []),
                    talk,
                    "line",
                    ...devices,
                ]}
            />
            {isAdding && (
                <ErrorBoundary of="layer">
                    <Suspense>
                        <AddPerson call={call} onClose={() => setAdding(false)} />
                    </Suspense>
                </ErrorBoundary>
            )}
            {settingsOpen && (
                <Dialog
                    wide
                    title={t("calls.devices")}
                    closeLabel={t("shell.close")}
                    onClose={() => setSettingsOpen(false)}
                >
                    <DeviceSettings media={call.media} />
                </Dialog>
            )}
        </>
    );
}

/** The ways to get other people into the call. Guests have none. */
function useOthersItems(call: ActiveCall, choosePerson: () => void): MenuItem[] {
    const t = useTranslation();
    const client = use(ClientContext);
    const hasBegun = useStore(call).since !== null;
    if (!client || call.order.isPhoneCall) return [];

    const calls = callsOf(client);
    const add = {
        label: t("callOthers.add"),
        icon: <UserPlus className="i" aria-hidden="true" />,
        disabled: !hasBegun,
        onSelect: choosePerson,
    };
    const ring = {
        label: t("callOthers.ringAll"),
        icon: <BellRing className="i" aria-hidden="true" />,
        onSelect: () => void ringEverybody(calls, call.roomId),
    };
    return [...(calls.mayAddPerson(call) ? [add] : []), ...(call.direct ? [] : [ring])];
}

function useDeviceItems(openSettings: () => void): MenuItem[] {
    const t = useTranslation();
    const { blur, suppressNoise } = useStore(deviceChoice);
    return [
        {
            label: t("calls.blur"),
            icon: <Focus className="i" aria-hidden="true" />,
            checked: blur,
            onSelect: () => saveDeviceChoice({ blur: !blur }),
        },
        {
            label: t("calls.noise"),
            icon: <AudioLines className="i" aria-hidden="true" />,
            checked: suppressNoise,
            onSelect: () => saveDeviceChoice({ suppressNoise: !suppressNoise }),
        },
        { label: t("calls.devices"), icon: <Settings2 className="i" aria-hidden="true" />, onSelect: openSettings },
    ];
}
