/** Before a call: the user checks camera and microphone. */
import { Phone, Video } from "lucide-react";
import { useEffect, useState } from "react";
import { orderOf, type OrderState } from "../../client/calls/callOrder.ts";
import { saveDeviceChoice } from "../../client/calls/deviceChoice.ts";
import { LocalMedia } from "../../client/calls/localMedia.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import { Store } from "../../model/store.ts";
import { isTelephone } from "../../model/telephones.ts";
import { useTranslation } from "../useTranslation.ts";
import { startCall, useCalls } from "./callsOf.ts";
import { lobby } from "./callView.ts";
import { DeviceSettings } from "./DeviceSettings.tsx";
import { WhoCanHear } from "./TelephoneNotice.tsx";

const NO_ROOM = new Store<OrderState | null>(null);

/** Without a room, the user only changes the settings for later calls. */
export function Lobby({ roomId, camera: wanted }: { roomId: string | null; camera: boolean }) {
    const t = useTranslation();
    const [media, setMedia] = useState<LocalMedia | null>(null);
    const [camera, setCamera] = useState(wanted);
    useEffect(() => {
        const opened = new LocalMedia();
        void opened.openMicrophone();
        setMedia(opened);
        return () => opened.stop();
    }, []);
    useEffect(() => void media?.setCamera(camera), [media, camera]);
    if (!media) return null;
    return (
        <Dialog
            wide
            title={t(roomId ? "calls.ready" : "calls.devices")}
            closeLabel={t("shell.close")}
            onClose={() => lobby.set(null)}
            footer={roomId && <JoinButton roomId={roomId} camera={camera} />}
        >
            {roomId && <Telephones roomId={roomId} />}
            <DeviceSettings media={media}>
                {roomId && <Switch label={t("calls.withCamera")} checked={camera} onChange={setCamera} />}
            </DeviceSettings>
        </Dialog>
    );
}

function Telephones({ roomId }: { roomId: string }) {
    const { sdk, running } = useCalls();
    const room = sdk.getRoom(roomId);
    const order = useStore<OrderState | null>(room ? orderOf(sdk, room) : NO_ROOM);
    const members = useStore(running).get(roomId) ?? [];
    const isConnected = members.some(({ userId }) => isTelephone(userId));

    return (isConnected || order?.allowsTelephones) && <WhoCanHear isConnected={isConnected} />;
}

function JoinButton({ roomId, camera }: { roomId: string; camera: boolean }) {
    const t = useTranslation();
    const calls = useCalls();
    const running = useStore(calls.running).has(roomId);
    const join = (): void => {
        saveDeviceChoice({ checked: true });
        startCall(calls, roomId, camera);
    };
    return (
        <Button variant="primary" size="big" wide onClick={join}>
            {camera ? <Video className="i" aria-hidden="true" /> : <Phone className="i" aria-hidden="true" />}
            {t(running ? "calls.join" : "calls.start")}
        </Button>
    );
}
