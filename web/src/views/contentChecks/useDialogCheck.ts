/** The check of a dialog that sends something. If the user closes the dialog meanwhile, nothing is sent. */
import { useEffect, useRef, useState } from "react";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "./gate.ts";
import type { Outgoing } from "./outgoing.ts";

export function useDialogCheck(): { isChecking: boolean; passes(outgoing: Outgoing): Promise<boolean> } {
    const client = useClient();
    const [isChecking, setChecking] = useState(false);
    const isOpen = useRef(true);
    useEffect(() => {
        isOpen.current = true;
        return () => {
            isOpen.current = false;
        };
    }, []);
    const passes = async (outgoing: Outgoing): Promise<boolean> => {
        if (isChecking) return false;
        setChecking(true);
        const isAllowed = await checkContent(client, { ...outgoing, isCancelled: () => !isOpen.current });
        setChecking(false);
        return isAllowed && isOpen.current;
    };
    return { isChecking, passes };
}
