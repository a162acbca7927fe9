/** Long presses on touch screens. Browsers on iPhones have no event for them. */
import { useRef, type MouseEvent, type PointerEvent, type TouchEvent } from "react";

const LONG_PRESS_MS = 450;
const MOVED_PX = 10;

/** Add the returned handlers to an element. `act` receives the position. The click that ends the press is ignored. */
export function useLongPress(act: (target: Element, x: number, y: number) => void) {
    const press = useRef<{ timer: ReturnType<typeof setTimeout>; x: number; y: number } | null>(null);
    const acted = useRef(false);
    const stop = (): void => {
        if (press.current) clearTimeout(press.current.timer);
        press.current = null;
    };
    return {
        onPointerDown: (event: PointerEvent): void => {
            acted.current = false;
            if (event.pointerType !== "touch") return;
            stop();
            const { clientX: x, clientY: y } = event;
            const target = event.target as Element;
            const timer = setTimeout(() => {
                acted.current = true;
                navigator.vibrate?.(10);
                act(target, x, y);
            }, LONG_PRESS_MS);
            press.current = { timer, x, y };
        },
        onPointerMove: (event: PointerEvent): void => {
            const start = press.current;
            if (start && Math.hypot(event.clientX - start.x, event.clientY - start.y) > MOVED_PX) stop();
        },
        onPointerUp: stop,
        onPointerCancel: stop,
        // Otherwise, the browser clicks on whatever has opened below the finger.
        onTouchEnd: (event: TouchEvent): void => {
            if (!acted.current || !event.cancelable) return;
            acted.current = false;
            event.preventDefault();
        },
        onClickCapture: (event: MouseEvent): void => {
            if (!acted.current) return;
            acted.current = false;
            event.preventDefault();
            event.stopPropagation();
        },
    };
}
