/** A button that has to be held for two seconds. A short press, the keyboard and screen readers use `onPress` instead. */
import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Button, type ButtonProps } from "../../../design/Button.tsx";

const HOLD_MS = 2_000;

export function HoldButton({ onHold, onPress, ...button }: ButtonProps & { onHold: () => void; onPress: () => void }) {
    const [holding, setHolding] = useState(false);
    const completed = useRef(false);
    const complete = useEffectEvent(() => {
        completed.current = true;
        setHolding(false);
        onHold();
    });
    useEffect(() => {
        const timer = holding ? setTimeout(() => complete(), HOLD_MS) : undefined;
        return () => clearTimeout(timer);
    }, [holding]);
    const release = (): void => setHolding(false);
    return (
        <Button
            {...button}
            className={holding ? "al-hold holding" : "al-hold"}
            onPointerDown={(event) => {
                completed.current = false;
                // A finger that slides off the button cancels.
                event.currentTarget.releasePointerCapture(event.pointerId);
                setHolding(event.button === 0 && !button.disabled);
            }}
            onPointerUp={release}
            onPointerLeave={release}
            onPointerCancel={release}
            onBlur={release}
            onContextMenu={(event) => event.preventDefault()}
            onClick={(event) => (event.detail === 0 || !completed.current) && onPress()}
        />
    );
}
