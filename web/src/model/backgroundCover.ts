/** Computes the small image that covers the background of a camera picture: blurred, and transparent over the person. */

/** The size of the segmentation model's input. */
export const COVER_WIDTH = 256;
export const COVER_HEIGHT = 144;

const RADIUS = 5;
/** Up to this probability of a person, a pixel is covered completely. */
const DOUBTFUL = 0.45;
const CERTAIN = 0.8;

/** `pixels` and the result are RGBA. `person` has a probability for each pixel; those without one are covered. */
export function backgroundCover(pixels: Uint8ClampedArray, person: ArrayLike<number>): Uint8ClampedArray<ArrayBuffer> {
    const cover = new Uint8ClampedArray(pixels.length);
    const weighted = new Float32Array(pixels.length);
    for (let at = 0; at < pixels.length; at += 4) {
        cover[at + 3] = (255 * (CERTAIN - (person[at / 4] || 0))) / (CERTAIN - DOUBTFUL);
        // The person's colours hardly count, or they would form a halo.
        const weight = cover[at + 3]! + 1;
        for (let colour = at; colour < at + 3; colour++) weighted[colour] = pixels[colour]! * weight;
        weighted[at + 3] = weight;
    }
    const turned = new Float32Array(pixels.length);
    for (let pass = 0; pass < 2; pass++) {
        sumRows(weighted, turned, COVER_WIDTH, COVER_HEIGHT);
        sumRows(turned, weighted, COVER_HEIGHT, COVER_WIDTH);
    }
    for (let at = 0; at < pixels.length; at += 4) {
        for (let colour = at; colour < at + 3; colour++) cover[colour] = weighted[colour]! / weighted[at + 3]!;
    }
    return cover;
}

/** Adds up the neighbours of each pixel in its row. The result is transposed, so that a second call does the columns. */
function sumRows(source: Float32Array, target: Float32Array, width: number, height: number): void {
    for (let y = 0; y < height; y++) {
        for (let channel = 0; channel < 4; channel++) {
            const row = y * width * 4 + channel;
            let sum = 0;
            for (let x = -RADIUS; x < width; x++) {
                if (x + RADIUS < width) sum += source[row + (x + RADIUS) * 4]!;
                if (x > RADIUS) sum -= source[row + (x - RADIUS - 1) * 4]!;
                if (x >= 0) target[(x * height + y) * 4 + channel] = sum;
            }
        }
    }
}
