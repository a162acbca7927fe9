/** The size of the camera's picture on a computer that cannot keep up. Sound must not wait for it. Pure. */

export const CAMERA_STEPS = [
    { width: 1280, height: 720, frameRate: 30 },
    { width: 640, height: 360, frameRate: 20 },
    { width: 480, height: 270, frameRate: 15 },
    { width: 320, height: 180, frameRate: 8 },
] as const;

/** Counted in samples, of which there is one each second. */
const BUSY_BEFORE_STEP_DOWN = 2;
const SETTLING = 3;
const CALM_BEFORE_STEP_UP = 60;

export class CameraSteps {
    /** The index in `CAMERA_STEPS`. */
    step: number;
    #busy = 0;
    #calm = 0;
    #calmNeeded = CALM_BEFORE_STEP_UP;
    #hasSteppedUp = false;

    /** A computer with few cores starts lower, because the first seconds also have to exchange the keys. */
    constructor(cores: number) {
        this.step = cores <= 2 ? 1 : 0;
    }

    sample(isOverloaded: boolean): number {
        this.#busy = isOverloaded || this.#busy < 0 ? this.#busy + 1 : 0;
        this.#calm = isOverloaded ? 0 : this.#calm + 1;
        if (this.#busy >= BUSY_BEFORE_STEP_DOWN && this.step < CAMERA_STEPS.length - 1) {
            // Each attempt that fails disturbs the sound, so the next one comes later.
            if (this.#hasSteppedUp) this.#calmNeeded *= 2;
            this.#move(1);
        } else if (this.#calm >= this.#calmNeeded && this.step > 0) this.#move(-1);
        return this.step;
    }

    #move(by: 1 | -1): void {
        this.step += by;
        this.#hasSteppedUp = by < 0;
        this.#busy = -SETTLING;
        this.#calm = 0;
    }
}
