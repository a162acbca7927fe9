/** The devices that a user has chosen for calls. Stored on this device. */

export interface DeviceChoice {
    microphone: string | null;
    camera: string | null;
    speaker: string | null;
    suppressNoise: boolean;
    blur: boolean;
    /** The user has seen picture and level once, so that further calls start with one press. */
    checked: boolean;
}

export const NO_CHOICE: DeviceChoice = {
    microphone: null,
    camera: null,
    speaker: null,
    suppressNoise: false,
    blur: false,
    checked: false,
};

export function parseDeviceChoice(stored: string | null): DeviceChoice {
    try {
        const found = JSON.parse(stored ?? "{}") as Record<string, unknown>;
        const id = (value: unknown): string | null => (typeof value === "string" && value !== "" ? value : null);
        return {
            microphone: id(found.microphone),
            camera: id(found.camera),
            speaker: id(found.speaker),
            suppressNoise: found.suppressNoise === true,
            blur: found.blur === true,
            checked: found.checked === true,
        };
    } catch {
        return NO_CHOICE;
    }
}
